package gate

import (
	"fmt"
	"regexp"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Word returns an outcome as people read it. JSON and CSV have the outcome itself.
func Word(outcome string) string {
	return map[string]string{Held: "passed", Broken: "failed", CannotTell: "cannot tell"}[outcome]
}

// Tone returns the colour of an outcome.
func Tone(outcome string) human.Tone {
	return map[string]human.Tone{Held: human.Good, Broken: human.Bad, CannotTell: human.Fair}[outcome]
}

// endZeros matches trailing zeros in a decimal fraction.
var endZeros = regexp.MustCompile(`\.0+( |$)|(\.\d*?[1-9])0+( |$)`)

// Text returns a result as a clause, with the value and the limit. It adds the interval
// only if the gate cannot tell.
func Text(r Result) string { return "gate " + r.text() }

// Line returns a result as a sentence, in the tone of its outcome.
func Line(r Result) human.Line {
	return human.Line{Text: "Gate " + r.text() + ".", Tone: Tone(r.Outcome)}
}

func (r Result) text() string {
	where := r.onSide()
	if r.Test != "" {
		where += " in " + human.Clean(r.Test)
	}
	text := fmt.Sprintf("%q%s: %s", r.Gate, where, Word(r.Outcome))
	if r.Value != nil {
		metric := r.Metric[strings.LastIndex(r.Metric, " ")+1:] // without the name of a part, which the gate has
		text += fmt.Sprintf(": %s %s (", metric, ValueText(r))
		if r.Interval != nil && r.Outcome == CannotTell {
			text += fmt.Sprintf("%s … %s; ", r.format(r.Interval.Low), r.format(r.Interval.High))
		}
		text += "limit " + endZeros.ReplaceAllString(r.format(r.Limit), "$2$1$3") + ")"
	}
	if r.Why != "" {
		text += ": " + r.Why
	}
	return text
}

// ValueText returns the value of a result, which must have one, marked if it is a bound.
func ValueText(r Result) string {
	switch {
	case r.LowerBound:
		return "≥" + r.format(*r.Value)
	case r.UpperBound:
		return "≤" + r.format(*r.Value)
	}
	return r.format(*r.Value)
}

func (r Result) onSide() string {
	if r.Side == "" {
		return ""
	}
	return " on " + r.Side
}

func (r Result) format(x float64) string {
	if r.Relative {
		return human.Change(x)
	}
	return Format(x, r.Unit)
}

// TableName is the ID of Section, and the name of its table: the format is csv-gates.
const TableName = "gates"

// Section returns the part of a report that has a line for each gate, and a row in CSV.
// It has no title, and is not shown without gates.
func Section(all []Result) human.Section {
	table := human.NewTable("gate").Named(TableName)
	for _, r := range all {
		var low, high *float64
		if r.Interval != nil {
			low = &r.Interval.Low
			high = &r.Interval.High
		}
		table.PutHidden(human.Text("gate", r.Gate).With("side", r.Side).With("gate_outcome", r.Outcome).
			With("metric", r.Metric).With("relative", r.Relative).With("unit", UnitName(r.Unit)).With("limit", r.Limit).
			With("value", r.Value).With("low", low).With("high", high).With("lower_bound", r.LowerBound).
			With("reason", r.Reason).With("why", r.Why))
	}
	return human.Section{ID: TableName, Role: human.Answer, Lead: lists.Map(all, Line), Table: table}
}

// Cells returns the two cells of a summary: gate_outcome, the worst outcome, and gates,
// each gate with its own. Both are empty without gates.
func Cells(all []Result) (outcome, gates human.Cell) {
	worst := ""
	if len(all) > 0 {
		worst = Worst(all)
	}
	each := lists.Map(all, func(r Result) string { return r.Gate + r.onSide() + ": " + r.Outcome })
	return human.Value("gate_outcome", worst, Word), human.Text("gates", strings.Join(each, "; "))
}

// Columns returns the names and texts of Cells, for a CSV that is not made from a document.
func Columns(all []Result) (names, texts []string) {
	outcome, gates := Cells(all)
	for _, f := range []human.Field{outcome.Fields[0], gates.Fields[0]} {
		names = append(names, f.Name)
		texts = append(texts, human.Clean(fmt.Sprint(f.Value)))
	}
	return names, texts
}

// OfSide returns the results of one system.
func OfSide(all []Result, side string) (own []Result) {
	for _, r := range all {
		if r.Side == side || r.Side == "" {
			own = append(own, r)
		}
	}
	return own
}
