package report

import (
	"strings"
	"testing"

	"slotbench/results"
)

func TestRoundTripsThatFillAMigrationAreNamed(t *testing.T) {
	for trips, want := range map[float64]bool{24: true, 12: false} {
		rec := &results.Record{Totals: results.Totals{Requests: 1000}, Migrations: []results.Migration{{Slots: 1, Seconds: 25, RoundTripSeconds: trips}}}
		var notes string
		for _, f := range runHeadline(rec).footnotes {
			notes += f.line().Text
		}
		if strings.Contains(notes, "round trips") != want || strings.Contains(notes, "96 %") != want {
			t.Errorf("with round trips of %g in 25 s: %q", trips, notes)
		}
	}
}
