package output

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

func export(format, file string) Export {
	return Export{Format: format, File: file, Write: func(w io.Writer) error {
		_, err := io.WriteString(w, "exported as "+format)
		return err
	}}
}

// sample returns a report in which each word stands in one kind of content.
func sample() Report {
	curves := func(title string) plot.Curves {
		return plot.Curves{Title: title, Lines: []plot.Line{{Points: []plot.Point{{X: 1, Y: 2}, {X: 2, Y: 3}}}}}
	}
	doc := &human.Document{
		Title: "Title",
		Sections: []human.Section{
			{Lead: human.Say("everywhere"), Charts: []human.Chart{curves("drawn")}},
			{Only: human.OffTerminal, Notes: human.Say("appendix")},
			{Only: human.OnTerminal, Notes: human.Say("paths")},
			{Pictures: []human.Picture{{Name: "own", Image: curves("christened")}, {Image: curves("nameless")}}},
			{Details: []human.Section{{Title: "more", Notes: human.Say("minutiae")}}},
			{Outline: &human.Outline{Rows: []human.OutlineRow{{Cells: []string{"nested"}}}}},
		},
		Chapters: []*human.Document{{Title: "sequel"}},
	}
	return Report{
		Name:     "report",
		Document: func(View) *human.Document { return doc },
		Exports:  []Export{export("other", ""), export(JSON, ""), export(CSV, "rows.csv"), export("csv-nodes", ""), export("", "only.log")},
	}
}

func wordsIn(text string) string {
	words := strings.Fields("everywhere drawn appendix paths christened nameless minutiae nested sequel exported")
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return !strings.Contains(text, word) }), " ")
}

func TestEachFormatShowsItsContent(t *testing.T) {
	for format, want := range map[string]string{
		Table:    "everywhere drawn paths",
		Markdown: "everywhere drawn appendix sequel",
		HTML:     "everywhere drawn appendix christened nameless minutiae nested sequel",
		"other":  "exported",
	} {
		var out strings.Builder
		if err := sample().Write(&out, format, human.Style{}); err != nil {
			t.Fatal(err)
		}
		if got := wordsIn(out.String()); got != want {
			t.Errorf("%s shows %q, want %q", format, got, want)
		}
	}
}

func TestFormats(t *testing.T) {
	if got, want := strings.Join(sample().Formats(), " "), "table csv csv-nodes markdown json html other"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, format := range []string{"", "xml"} {
		if err := sample().Write(io.Discard, format, human.Style{}); err == nil {
			t.Errorf("the format %q was accepted", format)
		}
	}
	var out strings.Builder
	if err := (Report{}).Write(&out, JSON, human.Style{}); err != nil || out.Len() > 0 {
		t.Errorf("an empty report wrote %q, with the error %v", out.String(), err)
	}
}

func TestFilesSurviveAFailedExport(t *testing.T) {
	broken := errors.New("broken")
	r := sample()
	r.Exports = slices.Insert(r.Exports, 0, Export{File: "broken.txt", Write: func(io.Writer) error { return broken }})
	files, err := r.Files()
	if !errors.Is(err, broken) {
		t.Errorf("got the error %v, want that of the export", err)
	}
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	if got, want := strings.Join(names, " "), "report.html report-1.svg own.svg report.md rows.csv only.log"; got != want {
		t.Fatalf("got the files %q, want %q", got, want)
	}
	markdown := string(files[3].Content)
	linked := strings.Contains(markdown, "](report-1.svg)") && strings.Contains(markdown, "](own.svg)")
	if !linked || wordsIn(markdown) != "everywhere drawn appendix christened sequel" {
		t.Errorf("unexpected Markdown:\n%s", markdown)
	}
}

func TestFlatten(t *testing.T) {
	type inner struct {
		Share float64 `json:"share,omitempty"`
	}
	type row struct {
		Name  string `json:"name"`
		Inner *inner `json:"inner"`
		List  []int  `json:"list"`
	}
	var out strings.Builder
	fields := func(r row) []human.Field { return Flatten(new(Columns), &r).Fields() }
	rows := [][]human.Field{fields(row{Name: "=1+1", Inner: &inner{1.0 / 3}}), fields(row{Name: "a\nb"})}
	if err := WriteFields(&out, rows); err != nil {
		t.Fatal(err)
	}
	if want := "name,inner.share\n'=1+1,0.3333333\na b,\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
