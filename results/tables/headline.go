package tables

import (
	"fmt"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results/assess"
)

// The IDs of the sections around the table that leads a report of runs.
const (
	ConditionsID  = "conditions"   // the load and the CPUs
	MainFiguresID = "main-figures" // the tiles or bars of a page
	HeadlineID    = "headline"     // the table itself
	HintsID       = "hints"        // below it
	ConclusionID  = "conclusion"   // of a comparison
)

// FigureField returns a figure in the column of its metric.
func FigureField(f assess.Figure) human.Field {
	return human.Field{Name: assess.Named(f.Metric).Column(), Value: If(f.IsShown(), f.Value), Bound: f.Bound()}
}

// The footnote of a percentile that is shown although few requests were slower.
const (
	FewSamples     = "few_samples"
	FewSamplesNote = "too few requests for this percentile: measure for longer"
)

// Mark returns the mark of a table's footnote. Raised digits would read as powers of the unit.
func Mark(index int) string {
	if marks := strings.Split("*†‡§¶", ""); index < len(marks) {
		return marks[index]
	}
	return fmt.Sprintf("[%d]", index+1)
}
