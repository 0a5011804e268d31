package report

import (
	"fmt"
	"strings"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// A pending entry or a consumer takes from 100 to 600 bytes, depending on the
// server. They matter if there is one for every notableBytesEach of a stream.
const notableBytesEach = 3000

// DescribeStream returns a sentence that says why a stream is large, and what
// helps. The sentence begins with subject.
func DescribeStream(s *keyset.Stream, subject string) string {
	text := fmt.Sprintf("%s is a stream with %s", subject, entries(s.Entries))
	if s.Groups > 0 {
		text += fmt.Sprintf(", %s pending, and %s in %s",
			human.Count(s.Pending), human.Counted(s.Consumers, "consumer"), human.Counted(s.Groups, "group"))
	}
	var helps []string
	if s.Pending*notableBytesEach >= s.Bytes {
		helps = append(helps, "pending entries stay until they are acknowledged (XACK), even if the stream is trimmed")
	}
	if s.Consumers*notableBytesEach >= s.Bytes {
		helps = append(helps, "consumers stay until they are deleted (XGROUP DELCONSUMER)")
	}
	if len(helps) == 0 || s.Entries >= max(s.Pending, s.Consumers) {
		helps = append(helps, "entries stay until they are trimmed (XTRIM, or MAXLEN in XADD)")
	}
	return text + ": " + strings.Join(helps, "; ") + "."
}

func entries(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return human.Count(n) + " entries"
}
