package output

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// CSVWriter writes CSV line by line. It keeps spreadsheets from running any cell as a
// formula, so callers pass texts as they are. All CSV of the programs comes from this file.
type CSVWriter struct {
	// OnlyText says that no cell is a number, so that a key such as -5 is guarded too.
	OnlyText bool

	out   *csv.Writer
	cells []string
}

// NewCSVWriter returns a writer that buffers its lines until Flush.
func NewCSVWriter(w io.Writer) *CSVWriter { return &CSVWriter{out: csv.NewWriter(w)} }

// Write adds a line.
func (w *CSVWriter) Write(line ...string) {
	guard := guarded
	if w.OnlyText {
		guard = human.SheetText
	}
	w.cells = w.cells[:0]
	for _, cell := range line {
		w.cells = append(w.cells, guard(cell))
	}
	_ = w.out.Write(w.cells) // Flush returns the error
}

// Flush writes the buffered lines, and returns the first error of any write.
func (w *CSVWriter) Flush() error {
	w.out.Flush()
	return w.out.Error()
}

// WriteCSV writes lines with a CSVWriter.
func WriteCSV(w io.Writer, lines [][]string) error {
	out := NewCSVWriter(w)
	for _, line := range lines {
		out.Write(line...)
	}
	return out.Flush()
}

// CSVCells returns cells as a CSVWriter writes them, without the end of the line.
func CSVCells(cells ...string) string {
	var text strings.Builder
	_ = WriteCSV(&text, [][]string{cells}) // writing to memory never fails
	return strings.TrimSuffix(text.String(), "\n")
}

// QuotedCSVCells is like CSVCells, but puts every cell in quotes.
func QuotedCSVCells(cells ...string) string { return UnguardedCSVCells(lists.Map(cells, guarded)...) }

// UnguardedCSVCells puts every cell in quotes, and leaves formulas as they are. It is only
// for the --csv of a line of redis-benchmark, which must equal the original's.
func UnguardedCSVCells(cells ...string) string {
	quoted := func(cell string) string { return `"` + strings.ReplaceAll(cell, `"`, `""`) + `"` }
	return strings.Join(lists.Map(cells, quoted), ",")
}

// guarded returns a cell that no spreadsheet runs as a formula. Numbers stay numbers.
func guarded(cell string) string {
	if strings.HasPrefix(cell, "-") || cell == "+Inf" {
		if _, err := strconv.ParseFloat(cell, 64); err == nil {
			return cell
		}
	}
	return human.SheetText(cell)
}
