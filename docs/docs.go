// Package docs embeds the pages of the manual, so that a program without a
// checkout can print them: `loadgen help record-format`. It reads no file.
package docs

import (
	"embed"
	"strings"
)

//go:embed *.md
var files embed.FS

// Page is one topic of the manual.
type Page struct {
	Name  string // the file name without its extension, such as record-format
	Title string // its first heading
	Text  string // Markdown
}

// Pages returns every page, in the order of their names.
func Pages() []Page {
	entries, err := files.ReadDir(".")
	if err != nil {
		panic("docs: " + err.Error()) // the files are part of the program
	}
	pages := make([]Page, 0, len(entries))
	for _, entry := range entries {
		text, err := files.ReadFile(entry.Name())
		if err != nil {
			panic("docs: " + err.Error())
		}
		first, _, _ := strings.Cut(string(text), "\n")
		pages = append(pages, Page{
			Name:  strings.TrimSuffix(entry.Name(), ".md"),
			Title: strings.ReplaceAll(strings.TrimPrefix(first, "# "), "`", ""),
			Text:  string(text),
		})
	}
	return pages
}
