package report

import (
	"slices"
	"testing"

	"slotbench/results"
)

// TestSideBySideAgreesWithComparisons uses a run with two migrations, of which
// the second has the longer pause.
func TestSideBySideAgreesWithComparisons(t *testing.T) {
	short, long := 4.0, 70.0
	rec := measured()
	rec.Migrations = []results.Migration{{Seconds: 2, PauseMillis: &short}, {Seconds: 3, PauseMillis: &long}}
	rows := sideBySideTable([]*results.Record{rec}, []string{"one"}).Rows
	for _, want := range [][]string{{"migration", "5.00 s"}, {"pause", "70.0 ms"}} {
		if !slices.ContainsFunc(rows, func(row []string) bool { return slices.Equal(row, want) }) {
			t.Errorf("no row %q in %q", want, rows)
		}
	}
}
