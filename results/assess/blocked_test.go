package assess

import (
	"testing"

	"slotbench/results"
)

func TestLongestMigrateWitnessesThePause(t *testing.T) {
	for blocked, want := range map[float64]Range{2448: {2448, 2448, Measured}, 50: {50, 66, Measured}, 2: {2, 66, AtMost}} {
		rec := &results.Record{Migrations: []results.Migration{{PauseMillis: new(66.0), PauseResolution: 60, BlockedMillis: blocked}}}
		if value, _ := pause(rec); pauseRange(rec) != want || value != want.High {
			t.Errorf("blocked for %v ms: got %v in %v, want %v", blocked, value, pauseRange(rec), want)
		}
	}
}
