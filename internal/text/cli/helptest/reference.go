package helptest

import (
	"path/filepath"
	"testing"

	"slotbench/internal/testkit"
)

// CheckReference fails if a generated page of the manual is not the given text. A
// test in a program's folder calls it. Under scripts/docs-reference, it writes the page.
func CheckReference(t *testing.T, page, title, text string) {
	path := filepath.Join("..", "..", "docs", "reference", page+".md")
	want := "# " + title + "\n\n`scripts/docs-reference` makes this page from the program's own help.\n" + text
	if testkit.ReadGolden(t, path, want) != want {
		t.Errorf("docs/reference/%s.md is not what the program's help says: run scripts/docs-reference", page)
	}
}
