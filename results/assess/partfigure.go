package assess

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results"
)

// What was found for a run holds for its parts too. The copy of the record is not assessed anew,
// since one command would look like a load that fell behind. Only the findings below are judged again.

// ofOwnRequests holds the findings whose range rests on the very requests that they qualify.
var ofOwnRequests = []notice.Code{noiseRange.Code, "sent_late", fewRequests, TailIsLowerBound.Code}

// ofOwnPhase holds the findings on a backlog. No phase inherits one, since each begins when the one before is answered.
var ofOwnPhase = []notice.Code{"requests_unsent", "fell_behind", "ended_in_stall", backlogBetweenPhases.Code}

// partFigure returns the figure of a scoped metric, which the run must have.
func (a *Assessment) partFigure(m *Metric) Figure {
	viewed, own := m.view(a.rec)
	again := ofOwnRequests
	if own.kind == phasePart {
		again = slices.Concat(again, ofOwnPhase)
	}
	isJudgedAgain := func(f finding) bool { return slices.Contains(again, f.Code) }
	inPart := a.without(func(f finding) bool {
		return isJudgedAgain(f) || (f.Code == closedLoopStalled.Code && metNoStall(m, a.rec))
	})
	inPart.rec = viewed
	for _, judge := range []rule{judgeExtent, judgeNoiseRange, judgeLag, judgePace, judgeUnanswered} {
		inPart.findings = append(inPart.findings, lists.Where(judge(viewed), isJudgedAgain)...)
	}
	f := inPart.Figure(m.whole.Name)
	f.Metric = m.Name
	return f
}

// leastClientsInPart is the mean number of clients that must be sending a part for a stall of the
// server to catch one of them, in over 99 of 100 cases.
const leastClientsInPart = 5

// metNoStall reports whether the slow requests of a closed loop were those of other parts than a metric's.
func metNoStall(m *Metric, rec *results.Record) bool {
	if m.latency == nil {
		return false
	}
	own := m.latency(rec)
	clients := float64(rec.Config.Connections) * float64(own.Count) / float64(max(1, m.whole.latency(rec).Count))
	return own.Max <= stallMicros(rec) && clients >= leastClientsInPart
}
