package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// counting is a report that counts its documents.
type counting struct {
	Header
	built int
}

func (c *counting) Document() *human.Document {
	c.built++
	return &human.Document{Title: "The title", Sections: []human.Section{{Lead: human.Say("The answer.")}}}
}

func TestAllFormatsShareOneDocument(t *testing.T) {
	r := &counting{}
	all := Output(r)
	for _, format := range []string{output.Table, output.Markdown, output.HTML} {
		var text strings.Builder
		err := all.Write(&text, format, human.Style{})
		if err != nil || strings.Contains(text.String(), "The title") == (format == output.Table) {
			t.Errorf("%s: %v; only a terminal lacks the title:\n%.300s", format, err, &text)
		}
	}
	if r.built != 1 {
		t.Errorf("the document was built %d times", r.built)
	}
}
