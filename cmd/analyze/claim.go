// The files claim*.go check common statements about slot-sharded clusters. They
// compute every figure, always with the same seeds. Claims that cannot be
// computed are listed as such. The computations open no files and read no
// clock.

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/lists"
)

// claimVerdict is the result of comparing a claim with the computed figures.
type claimVerdict string

// The verdicts.
const (
	True        claimVerdict = "true"
	Partly      claimVerdict = "partly"
	False       claimVerdict = "false"
	NotComputed claimVerdict = "not computed" // the claim is about a product or a text, so it cannot be computed
)

// claimFinding is the result for one claim.
type claimFinding struct {
	Claim   string       `json:"claim"`
	Verdict claimVerdict `json:"verdict"`
	Truth   string       `json:"truth"`
	How     string       `json:"how"`
	// Figures holds the numbers in Truth by name.
	Figures map[string]float64 `json:"figures,omitempty"`
}

// claimRow holds a claim, a description of the computation that checks it, and
// the computation.
type claimRow struct {
	claim, how string
	compute    computation
}

// computation checks a claim. It returns the verdict and a text that explains
// it, and records the numbers of that text in f.
type computation func(ctx context.Context, f figures) (claimVerdict, string)

// figures collects numbers by name while a computation writes its text.
type figures map[string]float64

func (f figures) set(name string, x float64) float64 {
	f[name] = x
	return x
}

func claimRows(run *operated) []claimRow {
	return slices.Concat(hashRows, placementRows, gossipRows, articleRows, productRows, operatingRows(run))
}

// recomputeClaims checks every claim and calls found with each result. It stops
// when ctx ends. The argument run holds the figures of a measured run; it may
// be nil.
func recomputeClaims(ctx context.Context, run *operated, found func(claimFinding)) error {
	for _, r := range claimRows(run) {
		f := figures{}
		verdict, truth := r.compute(ctx, f)
		if err := context.Cause(ctx); err != nil {
			return err
		}
		found(claimFinding{r.claim, verdict, truth, r.how, f})
	}
	return nil
}

// judge returns True if the claim holds, and otherwise False.
func judge(holds bool) claimVerdict {
	if holds {
		return True
	}
	return False
}

// list formats each number and joins the results with slashes.
func list(format string, numbers []float64) string {
	return strings.Join(lists.Map(numbers, func(x float64) string { return fmt.Sprintf(format, x) }), " / ")
}
