// Package claims checks common statements about slot-sharded clusters. It
// computes every figure, always with the same seeds. Claims that cannot be
// computed are listed as such. The computations open no files and read no
// clock.
package claims

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// Verdict is the result of comparing a claim with the computed figures.
type Verdict string

// The possible verdicts on a claim.
const (
	True        Verdict = "true"
	Partly      Verdict = "partly"
	False       Verdict = "false"
	NotComputed Verdict = "not computed" // the claim is about a product, or needs a measurement
)

// Finding is the result for one claim.
type Finding struct {
	Claim   string  `json:"claim"`
	Verdict Verdict `json:"verdict"`
	Truth   string  `json:"truth"`
	How     string  `json:"how"`
	// Figures holds the numbers in Truth by name.
	Figures map[string]float64 `json:"figures,omitempty"`
	Notices notice.List        `json:"notices"`
}

// claimRow holds a claim, a description of the computation that checks it, and
// the computation.
type claimRow struct {
	claim, how string
	compute    computation
}

// computation checks a claim. It returns the verdict and a text that explains
// it, and records the numbers of that text in f.
type computation func(ctx context.Context, f figures) (Verdict, string)

// figures collects numbers by name while a computation writes its text.
type figures map[string]float64

func (f figures) set(name string, x float64) float64 {
	f[name] = x
	return x
}

func claimRows(run *OperateRun) []claimRow {
	return slices.Concat(hashRows, placementRows, gossipRows, articleRows, productRows, operatingRows(run))
}

// Recompute checks every claim and calls found with each result. It stops
// when ctx ends. The argument run holds the figures of a measured run; it may
// be nil.
func Recompute(ctx context.Context, run *OperateRun, found func(Finding)) error {
	for _, r := range claimRows(run) {
		f := figures{}
		verdict, truth := r.compute(ctx, f)
		if err := context.Cause(ctx); err != nil {
			return err
		}
		found(Finding{r.claim, verdict, truth, r.how, f, nil})
	}
	return nil
}

// verdictOf returns True if the claim holds, and otherwise False.
func verdictOf(holds bool) Verdict {
	if holds {
		return True
	}
	return False
}

// joinNumbers formats each number and joins the results with slashes.
func joinNumbers(format string, numbers []float64) string {
	return strings.Join(lists.Map(numbers, func(x float64) string { return fmt.Sprintf(format, x) }), " / ")
}

// Report holds the recomputed claims.
type Report struct {
	report.Header
	Findings []Finding
}

// MarshalJSON writes the findings as a bare list.
func (r *Report) MarshalJSON() ([]byte, error) {
	return json.Marshal(append([]Finding{}, r.Findings...))
}

// Introduction returns the section that precedes the claims, and names their source.
func Introduction() human.Section { return human.Section{Lead: human.Say(source)} }

// Document returns the introduction, and a section for each claim.
func (r *Report) Document() *human.Document {
	doc := &human.Document{Title: "Claims, recomputed", Sections: []human.Section{Introduction()}}
	for i, f := range r.Findings {
		doc.Sections = append(doc.Sections, f.Section(i+1))
	}
	return doc
}

// Section returns the part of the document on the claim with a number.
func (f Finding) Section(number int) human.Section {
	return human.Section{
		Title: fmt.Sprintf("%d. %s", number, f.Claim),
		Lead:  human.Say(strings.ToUpper(string(f.Verdict))+". "+f.Truth, "How: "+f.How+"."),
		Table: report.Summary(report.Data("claim", f.Claim).With("outcome", f.Verdict).With("truth", f.Truth).With("how", f.How)).Table,
	}
}
