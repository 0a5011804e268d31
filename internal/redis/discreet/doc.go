// Package discreet decides what a report or a screen may show of a user's commands, keys and
// error replies.
//
// Any argument of a command may be a password or somebody's data, a key's name may hold a token,
// and an error reply may repeat both. No pattern can tell the harmless words from the others. So
// this package never removes what looks secret: it keeps only what is known to be public.
//
//	CONFIG SET masterauth s3cret                     ──▶  CONFIG SET …#7c1e
//	session:{9f8a7c}:cart                            ──▶  "session:*" in slot 1234
//	ERR unknown command 'X', with args beginning …   ──▶  ERR unknown command
package discreet
