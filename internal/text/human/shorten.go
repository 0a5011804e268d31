package human

import (
	"slices"

	"slotbench/internal/base/lists"
)

// minShortened is the smallest number of characters in a shortened cell.
const minShortened = 9

// Shortening lets a terminal shorten the cells of the given columns before it folds the table. Use it
// if several columns identify a row, since a folded table repeats only the first.
func (t *Table) Shortening(columns ...int) *Table {
	for _, i := range columns {
		t.Columns[i].shortens = true
	}
	return t
}

// shortened returns the table with its longest cells shortened until it fits into width, if possible.
func (t *Table) shortened(width int) *Table {
	if !slices.ContainsFunc(t.Columns, func(c Column) bool { return c.shortens }) {
		return t
	}
	short := *t
	short.Rows = lists.Map(t.Rows, slices.Clone[[]string])
	for limit := width; limit >= minShortened && len(short.folded(width)) > 1; limit-- {
		for column, c := range t.Columns {
			if !c.shortens || !t.staysDistinct(column, limit) {
				continue
			}
			for i, row := range t.Rows {
				short.Rows[i][column] = withoutMiddle(row[column], limit)
			}
		}
	}
	return &short
}

// staysDistinct reports whether the different cells of a column still differ with limit characters.
func (t *Table) staysDistinct(column, limit int) bool {
	whole := map[string]string{}
	for _, row := range t.Rows {
		short := withoutMiddle(row[column], limit)
		if earlier, seen := whole[short]; seen && earlier != row[column] {
			return false
		}
		whole[short] = row[column]
	}
	return true
}

// withoutMiddle shortens a text to limit characters. It keeps the end, where names often have a number.
func withoutMiddle(text string, limit int) string {
	runes := []rune(text)
	if len(runes) <= limit {
		return text
	}
	tail := limit / 3
	return string(runes[:limit-tail-1]) + "…" + string(runes[len(runes)-tail:])
}
