package docs

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTerminal(t *testing.T) {
	page := Page{Text: "# The `run`\n\nA **run** is described in [the record](record-format.md#fields), which has\none line for each of its fields, whatever the width.\n\n" +
		"- an item that is long enough to need a second line, which stands behind its mark\n- another\n\n" +
		"    loadgen run   # as printed\n\n```yaml\na:  1\n```\n\n" +
		"| Field | Meaning |\n|---|--:|\n| `a\\|b` | a meaning that is so long that it does not fit beside the field in a single line |\n| `c` | |\n"}
	want := `The ` + "`run`" + `
=========

A run is described in the record (help record-format), which has one line for
each of its fields, whatever the width.

- an item that is long enough to need a second line, which stands behind its
  mark
- another

    loadgen run   # as printed

    a:  1

Field  Meaning
-----  -------------------------------------------------------------------------
` + "`a|b`" + `  a meaning that is so long that it does not fit beside the field in a
       single line
` + "`c`\n"
	if got := page.Terminal(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestPagesFitATerminal checks that no line other than code is wider than twice
// terminalWidth, and that each page keeps all its text.
func TestPagesFitATerminal(t *testing.T) {
	for _, page := range Pages() {
		text := page.Terminal()
		for _, line := range strings.Split(text, "\n") {
			code := strings.HasPrefix(line, "    ")
			if n := utf8.RuneCountInString(line); n > 2*terminalWidth && !code {
				t.Errorf("%s: line is too long (%d characters): %s", page.Name, n, line)
			}
		}
		for _, word := range strings.Fields(page.Text) {
			if strings.ContainsAny(word, "[]()|*#`-=\\") {
				continue
			}
			if !strings.Contains(text, word) {
				t.Errorf("%s: %q is missing from the output", page.Name, word)
			}
		}
	}
}

func TestGlossaryHasOneLineForEachTerm(t *testing.T) {
	terms, _, _ := strings.Cut(Find("glossary").Terminal(), "\nOther names")
	for line := range strings.Lines(terms) {
		if strings.HasPrefix(line, " ") {
			t.Errorf("an entry needs a second line in a terminal: %q", strings.TrimSpace(line))
		}
	}
}
