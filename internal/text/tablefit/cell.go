package tablefit

import (
	"cmp"
	"fmt"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Blank is the text of a cell that has nothing to say, since its line only continues other cells.
// An empty text would mean that the value is unknown.
const Blank = " "

// Cell is a result, or some words.
type Cell struct {
	Text   Phrases // a single phrase is never wrapped; an empty text is shown as human.None
	Mark   string  // the marks of its footnotes
	Change string  // against the baseline, or ""
}

// Align returns the texts of a column's cells. They are padded so that, in a column that is
// aligned right, marks and changes stand to the right of all numbers.
func Align(cells []Cell) []string {
	var markWidth, changeWidth, numberWidth int
	for _, c := range cells {
		markWidth = max(markWidth, displaywidth.String(c.Mark))
		if c.Change != "" {
			changeWidth = max(changeWidth, 1+displaywidth.String(c.Change))
			numberWidth = max(numberWidth, c.Text.width())
		}
	}
	for _, c := range cells {
		numberWidth = max(numberWidth, c.Text.width()-changeWidth)
	}
	return lists.Map(cells, func(c Cell) string {
		text := fmt.Sprintf("%s%-*s", cmp.Or(c.Text.String(), human.None), markWidth, c.Mark)
		if c.Text.width() > numberWidth { // longer words may take the room of the changes
			return text
		}
		return fmt.Sprintf("%s%*s", text, changeWidth, c.Change)
	})
}
