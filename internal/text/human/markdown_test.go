package human

import (
	"strings"
	"testing"

	"slotbench/internal/base/notice"
)

func TestMarkdownFoldsNoErrorOrWarning(t *testing.T) {
	doc := &Document{
		Sections: []Section{{Role: Answer, Lead: Say("the answer")}, {Title: "More", Lead: Say("a detail")}},
		Notices: notice.List{
			{Severity: notice.Error, Text: "cut off"},
			{Severity: notice.Warning, Text: "in doubt"},
			{Severity: notice.Note, Text: "by the way"},
		},
		Chapters: []*Document{{Title: "A run", Notices: notice.List{{Severity: notice.Error, Text: "lost keys"}}}},
	}
	var out strings.Builder
	if err := doc.Markdown(&out); err != nil {
		t.Fatal(err)
	}
	visible, _, _ := strings.Cut(out.String(), "<details>")
	for text, want := range map[string]bool{
		"error: cut off": true, "warning: in doubt": true, "error: lost keys": true,
		"a detail": false, "by the way": false,
	} {
		if strings.Contains(visible, text) != want {
			t.Errorf("%q must be visible: %t\n%s", text, want, &out)
		}
	}
}
