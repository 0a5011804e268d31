package compare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/facets"
	"slotbench/results/maxmemory"
	"slotbench/results/tables"
)

// This file is the one path from the notices of runs to the report of an experiment.
// No experiment reads verdicts or warnings itself, so a new one of a run reaches
// all reports.

// worstFirst holds the verdicts other than VALID.
var worstFirst = []string{results.Errors, results.ClientBound, results.ShortOffered, results.Unsteady}

// VerdictOf returns the verdict of several runs together: the worst that they often
// have. One run with errors is enough.
func VerdictOf(runs []*results.Record) string { return assess.VerdictOf(runs) }

// records returns the records of runs.
func records(runs []Run) []*results.Record {
	return lists.Map(runs, func(run Run) *results.Record { return run.Record })
}

// RunNotices returns what the runs of an experiment have noticed, the gravest first:
// unequal memory, failed requests, causes of slow requests, warnings, the other verdicts with a reason,
// stalls in dropped runs, and changes of the target between the runs of a side. Each
// appears once, and its text names its sides.
func RunNotices(sides []Side) (notices notice.List) {
	notices = maxmemory.Unequal(memoryLimits(sides))
	for _, shared := range sharedNotices(sides) {
		n := shared.Notice
		n.Text = shared.sentence(sides)
		notices.Add(n)
	}
	for _, side := range sides {
		if stall := lostStall(side.Runs); stall > 0 {
			notices.Add(stallUnmeasured.New(lostStallText(side.title(), stall)).About(side.Name))
		}
		if changes := TargetChanges(records(side.Runs)...); changes != "" {
			notices.Add(targetChanged.Newf("the runs of %s are not alike: %s", side.title(), changes).About(side.Name))
		}
	}
	return notices
}

func memoryLimits(sides []Side) (limits []maxmemory.Limit) {
	for _, side := range sides {
		if len(side.Runs) > 0 {
			rec := side.Runs[0].Record
			limits = append(limits, maxmemory.Of(&rec.Config, &rec.Target, rec.NodesAtStart()))
		}
	}
	return limits
}

// sharedNotice is a verdict or a warning that several runs may have.
type sharedNotice struct {
	notice.Notice        // of the first run
	verdict       string // "" for a warning
	varies        bool   // it also occurs with other texts
	// expected is true for what the load causes itself. That is news only if a side lacks it.
	expected bool
	rank     int
	runs     []int // by side
}

// sharedNotices merges the notices of all runs by code and subject, and counts their runs.
func sharedNotices(sides []Side) (all []*sharedNotice) {
	for i, side := range sides {
		for _, run := range side.Runs {
			counted := map[int]bool{}
			for _, n := range noticesOf(run.Record) {
				at := slices.IndexFunc(all, func(other *sharedNotice) bool { return other.Same(n.Notice) })
				if at < 0 {
					n.runs = make([]int, len(sides))
					at = len(all)
					all = append(all, &n)
				}
				if !counted[at] {
					counted[at] = true
					all[at].runs[i]++
				}
				all[at].varies = all[at].varies || all[at].Text != n.Text
			}
		}
	}
	all = slices.DeleteFunc(all, func(n *sharedNotice) bool { return n.expected && !slices.Contains(n.runs, 0) })
	slices.SortStableFunc(all, func(a, b *sharedNotice) int { return a.rank - b.rank })
	return all
}

// noticedShare is the share of a run's slow requests, or of its waiting, from which an
// experiment names a cause.
const noticedShare = 0.25

// noticesOf returns a run's verdict, unless that is VALID, the main causes of its slow
// requests, and its warnings.
func noticesOf(rec *results.Record) (all []sharedNotice) {
	const warningRank = 1
	switch status := rec.Verdict.Status; {
	case assess.OnlyInterrupted(rec):
	case status == results.Errors:
		errorKinds := strings.Join(slices.Sorted(maps.Keys(rec.Totals.ErrorKinds)), ", ")
		failure := cmp.Or(assess.Run(rec).Failure(), rec.Counters.Dispute(results.FigureRequests))
		all = append(all, sharedNotice{Notice: tables.VerdictKinds[status].New(failure).About(errorKinds), verdict: status})
	case rec.Verdict.Cause != "" && (status == results.ClientBound || status == results.Unsteady):
		verdict := results.ClientBound + " or " + results.Unsteady
		advice := "; use a quieter machine"
		if rec.Diagnosis.MainCause() != nil {
			advice = ""
		}
		n := tables.VerdictNoise.Newf("noise from %s delayed requests%s", rec.Verdict.Cause, advice).About(rec.Verdict.Cause)
		all = append(all, sharedNotice{Notice: n, verdict: verdict, rank: warningRank + len(worstFirst)})
	case slices.Contains(worstFirst, status):
		n := sharedNotice{Notice: tables.VerdictKinds[status].New(""), verdict: status, rank: warningRank + slices.Index(worstFirst, status)}
		if len(rec.Verdict.Reasons) > 0 {
			n.Text = rec.Verdict.Reasons[0]
		}
		all = append(all, n)
	}
	for _, c := range rec.Diagnosis.TargetCauses() {
		if max(c.Share, c.WaitShare) >= noticedShare {
			own := c.Client == results.OwnClient || c.Kind == results.CauseEvent || (c.Client == "" && len(rec.Events) > 0)
			n := tables.SlowRequests.New("slow requests fell into " + c.Text).About(strings.TrimSpace(c.Kind + " " + c.Label))
			all = append(all, sharedNotice{Notice: n, expected: own, rank: warningRank})
		}
	}
	for _, n := range assess.Run(rec).Notices().Prominent() {
		inVerdict := rec.Verdict.Status == results.Errors && (n.Code == results.RequestsFailed.Code || n.Code == results.TargetHarmed.Code)
		if !inVerdict && n.Code != results.RunPartial.Code { // each experiment says what it does with a partial run
			all = append(all, sharedNotice{Notice: n, rank: warningRank})
		}
	}
	return all
}

// maxCountedSides is the largest number of sides whose runs a notice counts one by one.
const maxCountedSides = 3

func (n *sharedNotice) sentence(sides []Side) string {
	var names, counts []string
	for i, side := range sides {
		if n.runs[i] == 0 {
			continue
		}
		names = append(names, side.title())
		if len(side.Runs) == 1 {
			counts = append(counts, side.title())
		} else {
			counts = append(counts, fmt.Sprintf("%d of %d runs of %s", n.runs[i], len(side.Runs), side.title()))
		}
	}
	where := human.Enumerate(counts, "and")
	switch all := lists.SumOf(sides, func(s Side) int { return len(s.Runs) }); {
	case lists.Sum(n.runs) == all && all > 1:
		where = "every run"
	case len(names) > maxCountedSides:
		where = fmt.Sprintf("%d of %d runs (%s and %d more)", lists.Sum(n.runs), all, names[0], len(names)-1)
	}
	if n.varies {
		where += ", for example"
	}
	if n.verdict == "" {
		return where + ": " + n.Text
	}
	return strings.TrimSuffix(fmt.Sprintf("the verdict is %s in %s: %s", n.verdict, where, n.Text), ": ")
}

// TargetChanges describes how the server or the machine differs between runs that
// should be repetitions, or returns "" if it does not.
func TargetChanges(runs ...*results.Record) string {
	values := map[string][]string{}
	for _, rec := range runs {
		for _, f := range facets.Of(rec) {
			if identifiesServer(f.Path) && !slices.Contains(values[f.Path], f.Value) {
				values[f.Path] = append(values[f.Path], f.Value)
			}
		}
	}
	var changes []string
	for _, path := range slices.Sorted(maps.Keys(values)) {
		if distinct := (facetValues{values: [][]string{values[path]}}); len(values[path]) > 1 {
			changes = append(changes, path+" is "+distinct.text(0))
		}
	}
	return listed(changes)
}

// identifiesServer reports whether a change of the property makes the target another server.
func identifiesServer(path string) bool {
	return strings.HasPrefix(path, facets.SettingPrefix) || slices.Contains([]string{"product", "version", "mode", "nodes", "CPU model"}, path)
}
