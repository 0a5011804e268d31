package search

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// tax returns how much capacity migrations cost. It compares each search
// without migrations with the following search during migrations. It returns
// nil if there are no such pairs.
func tax(idle, during []float64, out *results.Capacity) *results.CapacityTax {
	var shares []float64
	for i := range during {
		if idle[i] > 0 {
			shares = append(shares, 1-during[i]/idle[i])
		}
	}
	if len(shares) == 0 {
		return nil
	}
	t := &results.CapacityTax{Share: lists.Median(shares)}
	t.Low, t.High, t.Confidence = medianInterval(shares)
	var seconds float64
	for _, trial := range out.Trials {
		if trial.During && trial.Passed {
			seconds += out.TrialSeconds
			t.SlotsPerSec += float64(trial.MovedSlots)
			t.KeysPerSec += float64(trial.MovedKeys)
		}
	}
	if seconds > 0 {
		t.SlotsPerSec /= seconds
		t.KeysPerSec /= seconds
	}
	return t
}

// TaxSentence describes in one sentence how much capacity migrations cost.
func TaxSentence(c *results.Capacity) string {
	if c.Tax == nil || c.During == nil {
		return ""
	}
	trials := ""
	if c.Idle.BriefPerSec+c.During.BriefPerSec > 0 { // the tax compares searches, not holds
		trials = " in the short trials"
	}
	interval := fmt.Sprintf("interval %.1f … %.1f %% with %.0f %% confidence", 100*c.Tax.Low, 100*c.Tax.High, 100*c.Tax.Confidence)
	if c.Tax.Low <= 0 && c.Tax.High >= 0 {
		return fmt.Sprintf("No cost of resharding was shown%s (difference %.1f %%, %s).", trials, 100*c.Tax.Share, interval)
	}
	return fmt.Sprintf("Resharding costs %.1f %% of the capacity%s (%s), at %s slots and %s keys a second.",
		100*c.Tax.Share, trials, interval, human.Significant(c.Tax.SlotsPerSec, 3), human.Significant(c.Tax.KeysPerSec, 3))
}
