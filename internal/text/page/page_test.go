package page

import (
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// everything returns a document with every kind of content, and the text in every place.
func everything(text string, interactive bool) *human.Document {
	table := human.NewTable(text, text, text).Names(1)
	table.Add(text, text, text)
	lines := []human.Line{{Text: text, Script: text, Link: "target"}}
	curves := plot.Curves{
		Title: text, Description: text, X: plot.Axis{Label: text}, Y: plot.Axis{Label: text},
		Lines: []plot.Line{{Name: text, Points: []plot.Point{{X: 1, Y: 2}, {X: 2, Y: 3}}}},
		Marks: []plot.Rule{{At: 1, Until: 2, Name: text, Note: text}},
	}
	images := []human.Image{
		plot.Bars{Title: text, Bars: []plot.Bar{{Group: text, Name: text, Value: 1, Text: text, Remark: lines[0]}}},
		plot.Intervals{Title: text, Rows: []plot.Estimate{{Name: text}}},
		plot.Stack{Title: text, Name: text, Parts: []plot.StackPart{{Name: text, Value: 1, Text: text}}},
		plot.Panels{Title: text, Panels: []plot.Curves{curves}, Legend: curves.Lines, Band: text},
		plot.Slots{
			Title: text, Finding: text, Measure: text, Nodes: []plot.SlotOwner{{Name: text, Load: 1}, {Name: text, Load: 2}},
			Loads: []float64{1, 2}, Owners: []int{0, 1}, Names: map[int]string{0: text, 1: text},
		},
		plot.Treemap{Title: text, Tiles: []plot.Tile{{Name: text, Value: text, Detail: text, Note: text, Link: "row", Weight: 1}}},
	}
	if interactive {
		withCursor := curves
		withCursor.Cursor = &plot.Cursor{X: human.Seconds, Y: func(float64) string { return text }, Zoom: true}
		images = append(images, withCursor)
	}
	s := human.Section{Title: text, Lead: lines, Drawing: []string{text}, Charts: []human.Chart{curves}, Table: table, Notes: lines}
	for i, image := range images {
		s.Pictures = append(s.Pictures, human.Picture{Image: image, Tables: []*human.Table{table}, Small: i == 0})
	}
	doc := &human.Document{Title: text, Sections: []human.Section{{Lead: lines}, s, s, s, s, s, {Layout: human.Large, Table: table},
		{ID: "target", Title: text, Layout: human.Folded, Details: []human.Section{s}}}}
	doc.Chapters = []*human.Document{{Title: text, Sections: doc.Sections}}
	outline := &human.Outline{Heads: []string{text}, Rows: []human.OutlineRow{{ID: "row", Cells: []string{text}}}}
	doc.Sections = append(doc.Sections, human.Section{Outline: outline})
	return doc
}

func written(t *testing.T, doc *human.Document) string {
	t.Helper()
	var out strings.Builder
	if err := Write(&out, doc); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestTextStaysText(t *testing.T) {
	page := written(t, everything(`</script><u x="y">`, true))
	if strings.Contains(page, "<u ") || strings.Contains(page, `x="y"`) || strings.Count(page, "</script>") != strings.Count(page, "<script") {
		t.Errorf("the page contains markup from a text:\n%s", page)
	}
	if strings.Contains(page, "%!") || strings.Contains(page, "ZgotmplZ") {
		t.Errorf("the page contains a formatting error:\n%s", page)
	}
}

func TestLinksHaveOneTarget(t *testing.T) {
	page := written(t, everything("text", true))
	ids := map[string]int{}
	for _, id := range regexp.MustCompile(` id="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		if ids[id[1]]++; ids[id[1]] > 1 {
			t.Errorf("several elements have the id %s", id[1])
		}
	}
	for _, link := range regexp.MustCompile(` (?:href|src)="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		if id, internal := strings.CutPrefix(link[1], "#"); link[1] != "data:," && (!internal || ids[id] == 0) {
			t.Errorf("the link %s leads nowhere on the page", link[1])
		}
	}
	for _, want := range []string{`<a href="#d-7">`, `<a href="#d1-7">`, `aria-label="Contents"`, `class="answer"`} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

func TestScriptOnlyForInteractivePictures(t *testing.T) {
	for _, interactive := range []bool{false, true} {
		page := written(t, everything("text", interactive))
		for _, part := range []string{"<script>", "script-src", `id="scheme"`} {
			if strings.Contains(page, part) != interactive {
				t.Errorf("interactive = %v, but the page has %s: %v", interactive, part, !interactive)
			}
		}
	}
}
