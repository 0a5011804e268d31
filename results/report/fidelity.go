package report

import (
	"math"
	"slices"
	"strings"

	"slotbench/results"
)

// This file decides whether a report compares the sent requests with the workload. The record always does.

// showsFidelity reports whether the workload stands for the user's own, or the requests deviate from it.
func showsFidelity(rec *results.Record) bool {
	c := rec.Certificate
	return c != nil && c.Samples > 0 && (isFitted(rec) || deviates(c))
}

// isFitted reports whether the workload was fitted to the user's keys or traffic.
func isFitted(rec *results.Record) bool {
	source, _ := rec.Config.Workload["source"].(string)
	return len(rec.Imitation) > 0 || strings.HasPrefix(source, "fitted by ")
}

const (
	// toleratedDeviation is the difference of a share or an exponent, beyond chance, that is not worth a section.
	toleratedDeviation = 0.02
	// manyMargins widens a 95 % margin, because chance would often exceed one of a run's many.
	manyMargins = 1.5
)

// deviates reports whether anything that was sent is further from the workload than chance explains.
func deviates(c *results.Certificate) bool {
	isFar := func(distance, byChance float64) bool { return distance > byChance+toleratedDeviation }
	for _, d := range []results.Distance{c.Mix, orZero(c.Slots)} {
		if isFar(d.Distance, d.ByChance) {
			return true
		}
	}
	for _, f := range c.Families {
		if e := f.Exponent; e != nil && isFar(math.Abs(e.Sent-e.Asked), manyMargins*e.Margin) {
			return true
		}
	}
	for _, s := range spreads(c) {
		if gap, margin := s.gap(); isFar(gap, manyMargins*margin) {
			return true
		}
	}
	return slices.ContainsFunc(c.Operations, missesTTL)
}

// missesTTL reports whether all TTLs of an operation lie on one side of the requested mean.
func missesTTL(o results.CertifiedOperation) bool {
	mean := orZero(o.TTLSeconds).Asked
	return orZero(o.TTLMin) > mean*(1+toleratedDeviation) || orZero(o.TTLMax) < mean*(1-toleratedDeviation)
}
