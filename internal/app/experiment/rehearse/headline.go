package rehearse

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/text/human"
)

// headlineSection returns the cost of the resharding in one line, the plan next to that of
// redis-cli, and what qualifies them.
func (r *Report) headlineSection() human.Section {
	answer := r.answer()
	s := human.Section{Lead: answer[:1], Table: human.NewTable("", "slots", "data", r.skewName(), "").Texts(4)}
	mark := " "
	if r.Uneven != "" {
		mark = "*"
		cause, _, _ := strings.Cut(r.Uneven, ". ") // the section on the nodes has all of it
		s.Notes = []human.Line{{Text: "* " + strings.TrimSuffix(cause, ".") + ".", Tone: human.Fair}}
	}
	s.Table.Add("this plan", human.Count(r.MovedSlots), human.Bytes(r.MovedBytes), human.Ratio(r.Imbalance)+mark, "")
	if e := r.EqualShares; e != nil {
		big := "moves no big key"
		if len(e.BigKeys) > 0 {
			big = "moves " + titles(e.BigKeys)
		}
		s.Table.Add("redis-cli", human.Count(e.MovedSlots), human.Bytes(e.MovedBytes), plan.FormatRatio(e.Imbalance)+" ", big)
	}
	s.Table = s.Table.WithoutEmpty()
	s.Notes = append(s.Notes, answer[1:]...)
	return s
}

// skewName names Imbalance. Unless it says otherwise, the skew of a rehearsal is by bytes. A plan
// file may have been made for something else, so its skew always says what it is by.
func (r *Report) skewName() string {
	if !r.PlanGiven && !slices.ContainsFunc(r.BalancedBy, func(name string) bool { return name != plan.Bytes.String() }) {
		return "slot skew"
	}
	return "slot skew by " + strings.Join(r.BalancedBy, " and ")
}

// cost returns the time of a method, and what clients will notice of it.
func (r *Report) cost(m *Method) string {
	var parts []string
	if m.Seconds != nil {
		parts = append(parts, m.timeText())
	}
	if m.P99BeforeUS != nil && m.P99DuringUS != nil {
		parts = append(parts, fmt.Sprintf("p99 %s → %s", human.Micros(*m.P99BeforeUS), human.Micros(*m.P99DuringUS)))
	}
	if m.PauseSeconds != nil {
		parts = append(parts, "longest pause "+pauseText(*m.PauseSeconds))
	}
	return strings.TrimSuffix(fmt.Sprintf("%d → %s: %s", r.From, human.Counted(r.To, "node"), strings.Join(parts, ", ")), ": ")
}

// timeText returns the time of a method that has one, with the method's name.
func (m *Method) timeText() string {
	return timeRange(*m.SecondsLow, *m.SecondsHigh) + " " + methodTitles[m.Method]
}
