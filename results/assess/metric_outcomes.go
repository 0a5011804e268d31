package assess

import (
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// Each outcome of a workload has two metrics, for all commands together: its replies per second, and
// their share. A third is that share while slots migrate. These metrics are not among Metrics, since
// the workload names them.

const (
	outcomePrefix = "outcome."
	duringPrefix  = "during."
)

// The metrics of the transactions that follow a WATCH.
const (
	committed = outcomePrefix + "committed"
	aborted   = outcomePrefix + "aborted"
	// AbortShare is the share of them that were aborted.
	AbortShare = aborted + OutcomeShare
	// AbortShareDuring is that share while slots migrate.
	AbortShareDuring = duringPrefix + AbortShare
)

// OutcomeShare follows the name of an outcome's metric in that of its share.
const OutcomeShare = ".share"

// notInMetrics matches what the name of a metric can't have.
var notInMetrics = regexp.MustCompile(`[^a-z0-9-]`)

// OutcomeMetric returns the name of an outcome's metric.
func OutcomeMetric(outcome string) string {
	return outcomePrefix + notInMetrics.ReplaceAllString(strings.ToLower(outcome), "-")
}

// LeadingOutcomes returns the first of OutcomeMetrics if replies have decided what a run sent. They show the
// work that was done, since a refusal counts as throughput too. With WATCH, commits and aborts show that.
func LeadingOutcomes(rec *results.Record) []string {
	const most = 2
	if aborts := AbortMetrics(rec); aborts != nil {
		return append([]string{committed}, aborts...)
	}
	if rec.Totals.ConditionalPerSec() == 0 {
		return nil
	}
	names := OutcomeMetrics(rec)
	return names[:min(len(names), most)]
}

// AbortMetrics returns the metrics of the aborts in a run, or nil if it has sent no WATCH.
func AbortMetrics(rec *results.Record) []string {
	switch {
	case rec.Totals.HeldConnections() == 0:
		return nil
	case migrated(rec):
		return []string{AbortShare, AbortShareDuring}
	}
	return []string{AbortShare}
}

// OutcomeMetrics returns the names of the metrics of the outcomes that a run has had.
func OutcomeMetrics(rec *results.Record) (names []string) {
	for _, o := range rec.Totals.Outcomes {
		if name := OutcomeMetric(o.Name); o.Count > 0 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// ParseOutcome returns the exact name of an outcome's metric, if a text is one as a user may write it.
func ParseOutcome(text string) (name string, is bool) {
	text = strings.ToLower(text)
	if outcome, isDuring := strings.CutPrefix(text, duringPrefix+outcomePrefix); isDuring { // it has only a share
		return duringPrefix + OutcomeMetric(strings.TrimSuffix(outcome, OutcomeShare)) + OutcomeShare, outcome != ""
	}
	outcome, is := strings.CutPrefix(text, outcomePrefix)
	if outcome, isShare := strings.CutSuffix(outcome, OutcomeShare); isShare {
		return OutcomeMetric(outcome) + OutcomeShare, is
	}
	return OutcomeMetric(outcome), is && outcome != ""
}

// IsOutcome reports whether a metric is the rate or a share of an outcome.
func IsOutcome(name string) bool {
	return strings.HasPrefix(strings.TrimPrefix(name, duringPrefix), outcomePrefix)
}

// OutcomeRate returns the name of the rate of the outcome that a metric is about, as OutcomeMetric does.
func OutcomeRate(name string) string {
	return strings.TrimSuffix(strings.TrimPrefix(name, duringPrefix), OutcomeShare)
}

// outcomeMetric returns such a metric. Comparisons test it only on request, since only the user
// knows whether more of an outcome is better. It counts as better, except for aborts.
func outcomeMetric(name string) *Metric {
	ofRate := OutcomeRate(name)
	outcome := strings.TrimPrefix(ofRate, outcomePrefix)
	is := func(o results.OutcomeCount) bool { return OutcomeMetric(o.Name) == ofRate }
	m := &Metric{
		Name: name, Title: "outcome " + outcome, Unit: gate.PerSecond, Higher: ofRate != aborted,
		Help: "replies with this outcome per second", Place: NoRow, Hidden: true, follows: "achieved-rate",
		value: func(r *results.Record) (float64, bool) {
			return r.Totals.OutcomePerSec(is), r.Totals.OpsPerSec > 0 && slices.ContainsFunc(r.Totals.Outcomes, is)
		},
		whyNone: func(r *results.Record) string {
			if slices.ContainsFunc(r.Totals.Outcomes, is) {
				return "no such request succeeded"
			}
			return "the workload has no such outcome"
		},
	}
	if name == ofRate {
		return m
	}
	m.Title = "share of " + m.Title
	m.Help = "share of the replies with this outcome"
	m.Unit = gate.Share
	m.follows = ""
	m.value = func(r *results.Record) (float64, bool) { return ShareOf(name, r.Totals.Outcomes).value() }
	if name == AbortShare {
		m.row = outcome
	}
	if strings.HasPrefix(name, duringPrefix) {
		m.Title += " in migration"
		m.row = outcome + " in migration"
		m.ofMover = true
		m.value = func(r *results.Record) (float64, bool) { return ShareOf(name, OutcomesInMigration(r)).value() }
		m.whyNone = func(r *results.Record) string { return whyNoOutcomeDuring(r, is) }
	}
	return m
}

// Replies counts those with some outcome, among all replies to the commands that can have it.
type Replies struct{ Count, Among int64 }

func (r Replies) value() (share float64, known bool) { return r.Share(), r.Among > 0 }

// Share returns the share of the replies with the outcome, or 0 if there were no replies.
func (r Replies) Share() float64 { return float64(r.Count) / float64(max(1, r.Among)) }

// ShareOf returns the replies with the outcome of a metric.
func ShareOf(metric string, all []results.OutcomeCount) Replies {
	own := lists.Where(all, func(o results.OutcomeCount) bool { return OutcomeMetric(o.Name) == OutcomeRate(metric) })
	beside := lists.Where(all, func(o results.OutcomeCount) bool {
		return slices.ContainsFunc(own, func(named results.OutcomeCount) bool { return named.Operation == o.Operation })
	})
	count := func(o results.OutcomeCount) int64 { return o.Count }
	return Replies{lists.SumOf(own, count), lists.SumOf(beside, count)}
}
