package results

import "slices"

// The limits of rare errors: a share of the requests, or a few in a short run.
const (
	rareErrorShare = 0.001
	fewErrors      = 2
	fewErrorsShare = 0.01
)

// RareErrors reports whether all that went wrong in a run is that a very small share
// of its requests failed. Its verdict is ERRORS, but its results describe the target.
func (r *Record) RareErrors() bool {
	failed, requests := float64(r.Totals.Errors), float64(r.Totals.Requests)
	rare := failed <= rareErrorShare*requests || (failed <= fewErrors && failed <= fewErrorsShare*requests)
	harmed := len(r.Harm) > 0 || len(r.LeftChanged) > 0 || (r.Integrity != nil && r.Integrity.Lost+r.Integrity.Doubled > 0)
	harmed = harmed || (r.Counters != nil && r.Counters.OwnKeysVanished)
	phaseFailed := (r.Preload != nil && r.Preload.Errors > 0) || slices.ContainsFunc(r.Migrations, func(m Migration) bool { return m.Error != "" })
	return failed > 0 && rare && !harmed && !phaseFailed && len(r.Events) == 0 && len(r.Agents) == 0 && r.Library == nil
}
