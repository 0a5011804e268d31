package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
)

// The full report of a comparison shows each system's nodes, replicas, events and phases, with the code
// of a run's report. They differ from run to run and cannot be averaged, so they are those of its typical run.

// typicalRun is the run of a system that is nearest to its primary figure.
type typicalRun struct {
	*results.Record
	title string
}

// typicalRuns returns that of each system. A comparison from JSON has none.
func typicalRuns(c *compare.Comparison) (all []typicalRun) {
	for i := range c.Sides {
		side := &c.Sides[i]
		records := side.Records()
		if len(records) == 0 {
			continue
		}
		at := 0
		if f := side.Figure(c.Primary); f != nil && len(f.Values) == len(records) {
			nearer := func(a, b float64) int { return cmp.Compare(math.Abs(a-f.OfTypicalRun()), math.Abs(b-f.OfTypicalRun())) }
			at = slices.Index(f.Values, slices.MinFunc(f.Values, nearer))
		}
		title := side.Name
		if len(records) > 1 {
			title += fmt.Sprintf(", run %d of %d", at+1, len(records))
		}
		all = append(all, typicalRun{records[at], title})
	}
	return all
}

// systemSections returns the tables of each system's typical run. A page also has its charts by node.
func systemSections(c *compare.Comparison, onPage bool) (sections []human.Section) {
	runs := typicalRuns(c)
	for _, run := range runs {
		var nodes human.Section
		if run.hasSeveralNodes() {
			nodes = nodesSection(run.Record)
			if onPage {
				nodes.Pictures = lists.Map(nodeSeriesPictures(run.Record), unnamed)
			}
		}
		warnings := human.Section{Title: "Warnings", Notes: lists.Map(run.ownWarnings(runs), human.NoticeLine)}
		for _, s := range []human.Section{nodes, replicasSection(run.Record), eventsSection(run.Record), phasesSection(run.Record), warnings} {
			if (s.Table != nil && len(s.Table.Rows) > 0) || len(s.Notes) > 0 {
				s.ID = ""
				s.Title = run.title + ": " + s.Title
				sections = append(sections, s)
			}
		}
	}
	return sections
}

func (r typicalRun) hasSeveralNodes() bool {
	return len(r.Nodes) > 1 || len(r.Replicas) > 0 || r.Replication != nil
}

// unnamed returns a picture without its name, which must be unique on a page.
func unnamed(p human.Picture) human.Picture {
	p.Name = ""
	return p
}

// ownWarnings returns the warnings that another system has with other figures. The comparison quotes only one of them.
func (r typicalRun) ownWarnings(all []typicalRun) notice.List {
	return r.Notices.Prominent().Where(func(own notice.Notice) bool {
		return slices.ContainsFunc(all, func(other typicalRun) bool {
			hasOtherText := func(n notice.Notice) bool { return n.Same(own) && n.Text != own.Text }
			return other.Record != r.Record && slices.ContainsFunc(other.Notices, hasOtherText)
		})
	})
}
