# SPDX-License-Identifier: GPL-2.0-or-later
# Mends the stubs that migcom writes, which trust the other side.
#  - A user stub keeps the rights and the memory of a reply that it refuses.
#  - A server stub sends the unused bytes of strings, and its padding, as it finds them in the
#    buffer. They are the remains of other clients' messages.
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
is_fixed && /^\t\t(string_t|[a-z_]*_text_t) [a-zA-Z_]*;|^\t\tchar [a-zA-Z_]*Pad\[/ {
	field = $2
	sub(/[[;].*/, "", field)
	unused = unused "\tmemset(OutP->" field ", 0, sizeof OutP->" field ");\n"
	print
	next
}
/^\t\t(union|.*\[)/ { is_fixed = 0 }

{ print }
/^\tReply \*OutP = \(Reply \*\) OutHeadP;/ { printf "%s", unused }
/^\tOutP->RetCodeType = RetCodeType;/ { print "\tmemset(&OutP->RetCode, 0, sizeof (long));" }
