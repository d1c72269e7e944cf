# SPDX-License-Identifier: GPL-2.0-or-later
# Mends the stubs that migcom writes, which trust the other side.
#  - A user stub keeps the rights and the memory of a reply that it refuses.
#  - A server stub sends the unused bytes of strings as it finds them in the buffer, and all stubs
#    do so with their padding. These bytes are the remains of other clients' messages.
# With -v transport=FUNCTION, user stubs call FUNCTION in place of mach_msg.

transport { sub(/= mach_msg\(/, "= " transport "(") }

/^}/ { has_reply = 0 }
/^\tmig_put_reply_port\(/ { has_reply = 1 }
has_reply && /return (MIG_TYPE_ERROR|MIG_REPLY_MISMATCH|MIG_SERVER_DIED|MIG_ARRAY_TOO_LARGE);/ ||
has_reply && /^\t\treturn OutP->RetCode;/ {
	sub(/return /, "return mach_msg_destroy(\\&Mess.Out.Head), ")
}

# Fields after an array have no fixed place, and the buffer may end before them.
/^\ttypedef struct \{/ { unused = ""; is_fixed = 1 }
is_fixed && /^\t\t(string_t|[a-z_]*_text_t) [a-zA-Z_]*;|^\t\tchar RetCodePad\[/ {
	field = $2
	sub(/[[;].*/, "", field)
	unused = unused "\tmemset(OutP->" field ", 0, sizeof OutP->" field ");\n"
	print
	next
}
/^\t\t(union|.*\[)/ && !/Pad\[/ { is_fixed = 0 }

{ print }
/^\tReply \*OutP = \(Reply \*\) OutHeadP;/ { printf "%s", unused }
/^\tOutP->RetCodeType = RetCodeType;/ { print "\tmemset(&OutP->RetCode, 0, sizeof (long));" }

# A field has its final place when the stub sets its type. An inline array has its length when the
# stub sets its number.
/^\{/ { split("", arrays) }
/^\t\t+[a-zA-Z0-9_ ]* [a-zA-Z0-9_]*\[[0-9]*\];/ { arrays[substr($NF, 1, index($NF, "[") - 1)] = 1 }
/^\t(InP|OutP)->[a-zA-Z0-9_]*Type[ .]/ {
	field = $1
	sub(/Type(\..*)?$/, "", field)
	name = substr(field, index(field, ">") + 1)
	if ($1 == field "Type" && (name "Pad") in arrays)
		print "\tmemset(" field "Pad, 0, sizeof " field "Pad);"
	if ($1 ~ /_number$/ && $3 == name "Cnt;" && name in arrays) {
		bytes = name "Cnt * sizeof *" field
		print "\tif (((mach_msg_type_t *) &" field "Type)->msgt_inline)"
		print "\t\tmemset((char *) " field " + " bytes ", 0, -(" bytes ") % sizeof (long));"
	}
}
