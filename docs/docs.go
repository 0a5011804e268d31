// Package docs embeds the pages of the manual, so that a program without a
// checkout can print them: `loadgen help record-format`. It reads no file.
package docs

import (
	"embed"
	"io/fs"
	"strings"
)

//go:embed *.md reference/*.md
var files embed.FS

// Page is one topic of the manual.
type Page struct {
	Name  string // the file name without its extension, such as record-format
	Path  string // below docs, such as reference/record-format.md
	Title string // its first heading
	Text  string // Markdown
}

// Pages returns every page, in the order of their paths.
func Pages() (pages []Page) {
	err := fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := files.ReadFile(file)
		first, _, _ := strings.Cut(string(text), "\n")
		pages = append(pages, Page{
			Name:  strings.TrimSuffix(entry.Name(), ".md"),
			Path:  file,
			Title: strings.ReplaceAll(strings.TrimPrefix(first, "# "), "`", ""),
			Text:  string(text),
		})
		return err
	})
	if err != nil {
		panic("docs: " + err.Error()) // the files are part of the program
	}
	return pages
}
