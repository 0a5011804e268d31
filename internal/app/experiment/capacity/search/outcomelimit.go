package search

import (
	"fmt"
	"strings"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// OutcomeLimit is an objective for the share of an outcome, such as outcome.aborted<5%. An application
// whose transactions conflict reaches that limit long before its servers are slow.
type OutcomeLimit struct{ gate gate.Gate }

// isOfOutcome reports whether the text of an objective names an outcome.
func isOfOutcome(text string) bool {
	typed, _, _, _ := gate.Split(text)
	_, is := assess.ParseOutcome(typed)
	return is
}

func parseOutcomeLimit(text string) (OutcomeLimit, error) {
	typed, operator, limit, _ := gate.Split(text)
	name, _ := assess.ParseOutcome(typed)
	rate := assess.OutcomeRate(name)
	if !strings.HasPrefix(name, rate) {
		return OutcomeLimit{}, fmt.Errorf("%q: a trial has one share of each outcome: write %s, and add --during migrate", text, rate)
	}
	g, err := gate.Table{{Name: strings.ToLower(typed), Unit: gate.Share}}.Parse(text)
	if err != nil || !strings.HasSuffix(limit, "%") || g.Limit > 1 {
		return OutcomeLimit{}, fmt.Errorf("%q: want a share from 0%% to 100%%, such as %s%s5%%", text, typed, operator)
	}
	g.Metric = rate + assess.OutcomeShare
	g.Text = rate + operator + strings.ReplaceAll(limit, " ", "")
	return OutcomeLimit{g}, nil
}

// Metric returns the name of the metric that is limited.
func (l OutcomeLimit) Metric() string { return l.gate.Metric }

// String returns the limit in the form that ParseObjectives accepts.
func (l OutcomeLimit) String() string { return l.gate.Text }

// judge returns the result of the limit for the outcomes of a trial.
func (l OutcomeLimit) judge(outcomes []results.OutcomeCount) gate.Result {
	replies := assess.ShareOf(l.Metric(), outcomes)
	if replies.Among == 0 {
		return l.gate.Judge(gate.Missing("no request that can have " + assess.OutcomeRate(l.Metric()) + " succeeded"))
	}
	return l.gate.Judge(gate.Reading{Value: new(replies.Share())})
}

// judgeOutcomes returns the reason why the outcomes of a trial miss a limit, or "".
func (p *Plan) judgeOutcomes(outcomes []results.OutcomeCount) (why string) {
	for _, l := range p.Outcomes {
		switch r := l.judge(outcomes); {
		case r.Value == nil:
			return r.Why
		case r.Outcome != gate.Held:
			return fmt.Sprintf("%s of %s misses the limit of %s", assess.OutcomeRate(l.Metric()), human.Percent(*r.Value), human.Percent(r.Limit))
		}
	}
	return ""
}
