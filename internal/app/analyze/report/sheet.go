package report

import (
	"strconv"
)

// Uint formats a count for CSV, without a unit.
func Uint(n uint64) string { return strconv.FormatUint(n, 10) }

// Float formats a number for CSV, without a unit.
func Float(x float64) string { return strconv.FormatFloat(x, 'g', 9, 64) }

// Sheet builds rows from cells keyed by column name.
type Sheet struct {
	head []string
	rows [][]string
}

// NewSheet returns a sheet with the given columns.
func NewSheet(head ...string) *Sheet { return &Sheet{head, [][]string{head}} }

// Add adds a row. The columns that it does not name stay empty.
func (s *Sheet) Add(cells map[string]string) {
	row := make([]string, len(s.head))
	for i, name := range s.head {
		row[i] = cells[name]
	}
	s.rows = append(s.rows, row)
}

// Rows returns the rows, beginning with the header.
func (s *Sheet) Rows() [][]string { return s.rows }
