package diff

import (
	"testing"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/gate"
)

// TestASelectionKeepsWhatTheToleranceHidesInDoubt compares a dump with the scan of one database, of which
// used_memory says nothing. A change of 10 % is within the tolerance, so it may be an error or real.
func TestASelectionKeepsWhatTheToleranceHidesInDoubt(t *testing.T) {
	const keys = 500
	dump := collections{keys: keys, eachBytes: 4000}
	for name, c := range map[string]struct {
		scannedBytes uint64 // of each key
		gate         string
		want         string
	}{
		"smaller keys may be a loss": {scannedBytes: 3600, gate: "growth > -5%", want: gate.CannotTell},
		"but not a larger one":       {scannedBytes: 3600, gate: "growth > -15%", want: gate.Held},
		"smaller keys are no growth": {scannedBytes: 3600, gate: "growth < 5%", want: gate.Held},
		"larger keys may be growth":  {scannedBytes: 4400, gate: "growth < 5%", want: gate.CannotTell},
		"larger keys are no loss":    {scannedBytes: 4400, gate: "growth > -5%", want: gate.Held},
	} {
		g, err := GateMetrics.Parse(c.gate)
		if err != nil {
			t.Fatal(err)
		}
		older := dump.read(NewReading(), rdb.String, false)
		newer := collections{keys: keys, eachBytes: c.scannedBytes}.read(older.Next(), rdb.String, true)
		newer.Summary.Measured = keys
		newer.Summary.Inputs[0].Name = "redis://server.invalid/0"
		newer.Summary.Inputs[0].Servers = nil
		r, err := New(older, newer, Options{Gates: []gate.Gate{g}})
		if err != nil {
			t.Fatal(err)
		}
		if r.Growth != 0 || r.Gates[0].Outcome != c.want {
			t.Errorf("%s: growth %.0f, gate %+v; want no growth, and %s", name, r.Growth, r.Gates[0], c.want)
		}
	}
}
