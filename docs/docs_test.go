package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
)

var (
	linkTarget  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headingText = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

func TestPagesHaveTitles(t *testing.T) {
	pages := Pages()
	if len(pages) == 0 {
		t.Fatal("Pages returned no pages")
	}
	for _, page := range pages {
		if !strings.HasPrefix(page.Text, "# ") || page.Title == "" || strings.ContainsAny(page.Title, "`\n") {
			t.Errorf("%s.md does not begin with its title: %q", page.Name, page.Title)
		}
	}
}

func TestREADMELinksToEveryPage(t *testing.T) {
	readme := read(t, "../README.md")
	for _, page := range Pages() {
		if !strings.Contains(readme, "](docs/"+page.Path+")") {
			t.Errorf("README.md does not link to docs/%s", page.Path)
		}
	}
}

// TestRelativeLinksExist follows the relative links of the manual and of the
// pages at the top of the repository, including links to headings.
func TestRelativeLinksExist(t *testing.T) {
	files := lists.Map(Pages(), func(page Page) string { return page.Path })
	top, err := filepath.Glob("../*.md")
	if err != nil {
		t.Fatal(err)
	}
	links := 0
	for _, file := range append(files, top...) {
		text := read(t, file)
		for _, m := range linkTarget.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			links++
			path, anchor, _ := strings.Cut(m[1], "#")
			target := file
			if path != "" {
				target = filepath.Join(filepath.Dir(file), path)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", file, m[1])
			} else if anchor != "" && !anchors(read(t, target))[anchor] {
				t.Errorf("%s links to %s, which has no such heading", file, m[1])
			}
		}
	}
	if links == 0 {
		t.Error("no link was found")
	}
}

func TestChangelogSumsUpEachRelease(t *testing.T) {
	const maxLines = 15
	sections := strings.Split(read(t, "../CHANGELOG.md"), "\n## ")[1:]
	if len(sections) == 0 {
		t.Fatal("CHANGELOG.md names no release")
	}
	for _, section := range sections {
		release, rest, _ := strings.Cut(section, "\n")
		news, _, _ := strings.Cut(rest, "\n### Upgrade steps\n")
		if lines := len(strings.Split(strings.TrimSpace(news), "\n")); lines > maxLines {
			t.Errorf("CHANGELOG.md has %d lines on what %s brings, want at most %d", lines, release, maxLines)
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// anchors returns the anchor of each heading of a page, as GitHub makes them.
func anchors(text string) map[string]bool {
	found := map[string]bool{}
	for _, m := range headingText.FindAllStringSubmatch(text, -1) {
		name := notInAnchor.ReplaceAllString(strings.ToLower(m[1]), "")
		found[strings.ReplaceAll(name, " ", "-")] = true
	}
	return found
}
