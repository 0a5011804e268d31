package assess

import (
	"errors"

	"slotbench/results"
)

// This file answers "did the run fail?", from the gravest sense to the mildest. errorsAllowed says
// that the user's gates decide about failed requests.

// Stopped returns why the run ended early, or nil.
func (a *Assessment) Stopped() error {
	if a.rec.Partial == "" {
		return nil
	}
	return errors.New(a.rec.Partial)
}

// RulesOutConclusion reports whether the run had so many errors that no comparison can rest on it.
func (a *Assessment) RulesOutConclusion(errorsAllowed bool) bool {
	return a.Verdict.Status == results.Errors && !errorsAllowed && !a.rec.RareErrors()
}

// Failed reports whether the run ended early or had errors. The command then exits with 1.
func (a *Assessment) Failed(errorsAllowed bool) bool {
	return a.Stopped() != nil || (a.Verdict.Status == results.Errors && !errorsAllowed)
}

// MissedItsLoad reports whether the run had errors, or did not reach its rate.
func (a *Assessment) MissedItsLoad() bool {
	return a.Verdict.Status == results.Errors || a.MissedRate()
}
