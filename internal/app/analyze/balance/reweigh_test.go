package balance

import (
	"errors"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
)

// The round has no cluster to tell its totals, and no host, so a scan would panic.
func TestAnUnmeasuredSkewIsOnlyExpected(t *testing.T) {
	for _, test := range []struct {
		keys    uint64
		failure error
		want    string
	}{
		{MaxRescannedKeys + 1, nil, "another scan of 1,000,001 keys"},
		{100, errors.New("a node is gone"), endedEarly},
	} {
		r := &Report{
			Report: &plan.Report{BalancedBy: []string{"bytes"}}, MeasuredBy: measuredBySample,
			Applied: &Applied{Slots: 1, After: map[string]float64{"bytes": 1.02}},
		}
		r.Keys = test.keys
		(&round{Options: &Options{}}).reweigh(t.Context(), r, test.failure)
		if text := r.Applied.describe(r); !strings.Contains(text, "is expected to be 1.020") || !strings.Contains(text, test.want) {
			t.Errorf("got %q; want an expected skew, and %q", text, test.want)
		}
	}
}
