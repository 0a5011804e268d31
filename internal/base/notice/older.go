package notice

import (
	"fmt"
	"hash/crc32"
	"regexp"
)

// Unclassified is the code of a notice that was stored as a bare sentence, as all were
// before they had codes.
const Unclassified Code = "unclassified"

var quantities = regexp.MustCompile(`[0-9][0-9.,]* ?(µs|ms|s|[kMG]?B)?`)

// FromSentences returns the notices of an old file. Sentences that differ only in their
// numbers get the same subject, so that those of several runs can be merged.
func FromSentences(severity Severity, sentences ...string) (notices List) {
	for _, text := range sentences {
		pattern := crc32.ChecksumIEEE(quantities.ReplaceAll([]byte(text), []byte("0")))
		notices.Add(Notice{Code: Unclassified, Severity: severity, Subject: fmt.Sprintf("%08x", pattern), Text: text})
	}
	return notices
}
