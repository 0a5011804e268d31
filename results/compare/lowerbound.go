package compare

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// whyUnanswered is the reason why no limit holds for a percentile among timeouts.
const whyUnanswered = "it falls among requests that got no reply"

// whyMore implements Metric.whyMore for the quantile of a latency.
func (q quantile) whyMore(l results.Latency) string {
	if l.LowerBounds.Include(q.of(l)) || (q.share == 0 && l.LowerBounds > 0) {
		return whyUnanswered
	}
	return ""
}

// IsLowerBound reports whether the metric's value in a run is only a lower bound, such as
// a percentile among requests without a reply, or an outage that outlasted the load.
func (m *Metric) IsLowerBound(rec *results.Record) bool { return m.whyLowerBound(rec) != "" }

func (m *Metric) whyLowerBound(rec *results.Record) string {
	if _, ok := m.value(rec); !ok || m.whyMore == nil || m.whyMore(rec) == "" {
		return ""
	}
	return "it is only a lower bound, since " + m.whyMore(rec)
}

// lowerBound says in how many of a side's runs a metric is only a lower bound. It
// returns "" if there is no such run.
func (s *Summary) lowerBound(m *Metric) string {
	bounded := slices.DeleteFunc(records(s.runs), func(rec *results.Record) bool { return !m.IsLowerBound(rec) })
	if len(bounded) == 0 {
		return ""
	}
	return fmt.Sprintf("in %d of %d runs of %s, %s", len(bounded), len(s.runs), s.Name, m.whyLowerBound(bounded[0]))
}

// IsWorstCase reports whether the metric is a maximum, whose limit every run must keep.
func (m *Metric) IsWorstCase() bool { return m.longest }

// withLastReplies returns how low the throughput of runs is with the replies that it leaves out.
func (m *Metric) withLastReplies(value float64, runs ...*results.Record) gate.Doubt {
	if m.Name != "throughput" {
		return gate.Doubt{}
	}
	least := value
	for _, rec := range runs {
		if perSec, differs := rec.RateToLastReply(); differs {
			least *= math.Pow(perSec/rec.Totals.OpsPerSec, 1/float64(len(runs)))
		}
	}
	if least >= value {
		return gate.Doubt{}
	}
	return gate.MayBe("until the last reply it is only "+human.Ops(least), least)
}
