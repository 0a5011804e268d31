package report

import (
	"strings"
	"testing"

	"slotbench/results"
)

// TestLoadWithoutARate checks the report of a run that ended before its rate was
// known. The report must not state a rate.
func TestLoadWithoutARate(t *testing.T) {
	rec := &results.Record{Config: results.Config{Arrival: "poisson", RateFrom: "half of the peak", Connections: 5, Pipeline: 1}}
	if got := loadText(rec); !strings.HasPrefix(got, "poisson arrivals at a rate that was not settled (half of the peak), 5 clients") {
		t.Errorf("loadText = %q, want it to say that the rate was not settled", got)
	}
	rec.Config.RatePerSec = 20
	if got := loadText(rec); !strings.HasPrefix(got, "poisson arrivals at 20 ops/s") {
		t.Errorf("loadText = %q, want a rate of 20 ops/s", got)
	}
}
