package persist

import (
	"bytes"
	"slices"
	"strings"

	"slotbench/internal/redis/resp"
)

// keyless holds commands that change no key. They are in the journal only for
// replicas.
var keyless = []string{"ping", "select", "replconf", "publish", "spublish"}

// keylessMarks holds byte strings that reveal a keyless command. Every such
// command contains one, as spelled by this server, by primaries and by nearly
// all clients. They may also occur as arguments of other commands.
var keylessMarks = [][]byte{[]byte("PING\r\n"), []byte("SELECT\r\n"), []byte("REPLCONF\r\n"), []byte("PUBLISH\r\n"), []byte("publish\r\n")}

// longestMark is the length of the longest entry in keylessMarks.
const longestMark = len("REPLCONF\r\n")

// changesOf returns pieces of the journal without the keyless commands.
// Together, the pieces must consist of whole commands. In most cases, a quick
// search for keylessMarks shows that there is nothing to remove. The pieces begin
// at offset. If counting is true, an annotation with the offset after them takes
// the place of removed commands.
func changesOf(pieces [][]byte, offset int64, counting bool) [][]byte {
	if !marked(pieces) {
		return pieces
	}
	var (
		in   = slices.Concat(pieces...)
		out  = make([]byte, 0, len(in))
		r    resp.CommandReader
		args [][]byte
		gap  bool // commands were removed since the last one in out
	)
	for len(in) > 0 {
		var size int
		var err error
		args, size, err = r.Next(in, args[:0])
		if size == 0 || err != nil {
			panic("persist: the journal does not consist of commands")
		}
		if len(args) == 0 || !slices.Contains(keyless, strings.ToLower(string(args[0]))) {
			if gap {
				out = appendOffset(out, offset)
			}
			out = append(out, in[:size]...)
			gap = false
		} else {
			gap = counting
		}
		in = in[size:]
		offset += int64(size)
	}
	if gap {
		out = appendOffset(out, offset)
	}
	if len(out) == 0 {
		return nil
	}
	return [][]byte{out}
}

// marked reports whether the pieces may contain a keyless command.
func marked(pieces [][]byte) bool {
	var seam []byte // the end of the previous piece and the beginning of this one
	for _, p := range pieces {
		if containsMark(p) {
			return true
		}
		if len(pieces) == 1 {
			return false
		}
		seam = append(seam, p[:min(len(p), longestMark)]...)
		if containsMark(seam) {
			return true
		}
		seam = append(seam, p[max(min(len(p), longestMark), len(p)-longestMark):]...)
		seam = seam[max(0, len(seam)-longestMark):]
	}
	return false
}

func containsMark(p []byte) bool {
	for _, mark := range keylessMarks {
		if bytes.Contains(p, mark) {
			return true
		}
	}
	return false
}
