package discreet

import (
	"slices"
	"strings"
)

// OtherKind is the kind of an error reply that does not begin with one of the servers' codes.
const OtherKind = "other-error"

// codes lists the words with which servers begin their error replies. A script's error may
// begin with any other word, such as one of its arguments.
var codes = strings.Fields(`ASK BUSY BUSYGROUP BUSYKEY CLUSTERDOWN CROSSSLOT DENIED ERR EXECABORT INPROG INVALIDOBJ IOERR
	LOADING MASTERDOWN MISCONF MOVED NOAUTH NOGOODSLAVE NOGROUP NOMASTERLINK NOPERM NOPROTO NOQUORUM NOREPLICAS NOSCRIPT NOTBUSY
	OOM READONLY REDIRECT TRYAGAIN UNBLOCKED UNKILLABLE WRONGPASS WRONGTYPE`)

// reasons lists fixed phrases that follow the code ERR, which alone does not say what went wrong.
var reasons = []string{
	"unknown command",
	"unknown subcommand",
	"wrong number of arguments",
	"syntax error",
	"no such key",
	"value is not an integer or out of range",
	"max number of clients reached",
	"DUMP payload version or checksum are wrong",
	"Bad data format",
	"CONFIG SET failed",
	"Unknown option",
	"DEBUG command not allowed",
}

// ErrorKind returns the code with which an error reply begins, or OtherKind.
func ErrorKind(reply string) string {
	word, _, _ := strings.Cut(reply, " ")
	if i := slices.Index(codes, word); i >= 0 {
		return codes[i]
	}
	return OtherKind
}

// ErrorReply returns the kind of an error reply, with the phrase that follows it if that is a
// well-known one. The result consists of this package's own texts.
func ErrorReply(reply string) string {
	kind := ErrorKind(reply)
	for _, reason := range reasons {
		if strings.HasPrefix(reply, kind+" "+reason) {
			return kind + " " + reason
		}
	}
	return kind
}
