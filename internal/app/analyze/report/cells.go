package report

import (
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// Data returns a cell that only CSV has.
func Data(name string, value any) human.Cell { return human.Shown("").With(name, value) }

// Known returns a value for CSV, or nil if it is not known.
func Known[T any](value T, known bool) *T {
	if !known {
		return nil
	}
	return &value
}

// If returns a cell, or if its values are not known, an empty one with the same columns.
func If(known bool, c human.Cell) (cell human.Cell) {
	if known {
		return c
	}
	for _, f := range c.Fields {
		f.Value = nil
		cell.Fields = append(cell.Fields, f)
	}
	return cell
}

// Summary returns the values behind an answer that people get as sentences. Each cell
// is a row of the summary.
func Summary(rows ...human.Cell) human.Section {
	t := human.Facts().Named(human.Summary)
	for _, row := range rows {
		t.PutHidden(row)
	}
	return human.Section{Only: human.InCSV, Table: t}
}

// First returns a table that shows people its first rows, and no empty column. Its CSV has all.
func First(rows int, t *human.Table) *human.Table {
	t.Rows = t.Rows[:min(rows, len(t.Rows))]
	return t.WithoutEmpty()
}

// Guess returns a cell that only CSV has if it is guessed. Scripts read its columns, and another one must mark them.
func Guess(guessed bool, c human.Cell) human.Cell {
	if guessed {
		return human.Cell{Fields: c.Fields}
	}
	return c
}

// InUnit returns the columns NAME_keys and NAME_bytes, with an amount in that of its unit.
func InUnit(name string, amount float64, unit string) human.Cell {
	return Data(name+"_keys", Known(amount, unit == keyset.Keys.String())).With(name+"_bytes", Known(amount, unit == keyset.Bytes.String()))
}
