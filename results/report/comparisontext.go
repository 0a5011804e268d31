package report

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"slotbench/internal/human"
	"slotbench/results/compare"
)

// countText returns the number of runs on each side, to be shown beside a p
// value.
func countText(c *compare.Change, base, other *compare.Summary) string {
	if c.P == nil {
		return ""
	}
	if base.Runs == other.Runs {
		return fmt.Sprintf(" n=%d", base.Runs)
	}
	return fmt.Sprintf(" n=%d+%d", base.Runs, other.Runs)
}

// shownChange returns a change as text, or ~ if no difference was found.
// benchstat prints the same mark.
func shownChange(c *compare.Change) string {
	switch c.Outcome {
	case compare.NotMeasured:
		return human.None
	case compare.NoneShown, compare.NotAfter:
		return "~"
	}
	return changeText(c.Ratio)
}

// changeText returns a ratio as a signed change in per cent.
func changeText(ratio float64) string {
	if ratio >= maxPercentRatio {
		return "×" + human.Significant(ratio, 3)
	}
	return human.Change(ratio - 1)
}

// maxPercentRatio is the ratio from which a change is shown as a factor, since
// large percentages are hard to read.
const maxPercentRatio = 10

func intervalText(i *compare.Interval) string {
	if i == nil {
		return human.None
	}
	return changeText(i.Low) + " … " + changeText(i.High)
}

func pText(p *float64) string {
	switch {
	case p == nil:
		return human.None
	case *p < 0.001:
		return "p<0.001"
	}
	return "p=" + strconv.FormatFloat(*p, 'f', 3, 64)
}

// sizeText returns a change without its sign.
func sizeText(change float64) string { return strings.TrimPrefix(changeText(1+change), "+") }

func metricTitle(name string) string {
	m, err := compare.MetricNamed(name)
	if err != nil {
		return name
	}
	return m.Title
}

// figureText returns a side's figure with the width of its interval.
func figureText(f *compare.Figure, narrow bool) string {
	if f == nil {
		return human.None
	}
	text := unitText(f.Center, f.Unit)
	if f.Interval != nil && f.Center > 0 && !narrow {
		reach := max(f.Interval.High/f.Center-1, 1-f.Interval.Low/f.Center)
		text += " ± " + wholePercent(reach)
	}
	return text
}

// maxReach is the largest width of an interval that is printed as a number,
// relative to the figure.
const maxReach = 9.99

func wholePercent(share float64) string {
	switch {
	case share > maxReach:
		return "∞" // as in benchstat
	case share < 0.0095:
		return fmt.Sprintf("%.1f %%", share*100)
	}
	return fmt.Sprintf("%.0f %%", share*100)
}

// unitFormats holds the function that formats the figures of each unit.
var unitFormats = map[compare.Unit]func(float64) string{
	compare.PerSecond: human.Rate,
	compare.Micros:    human.Micros,
	compare.CPUMicros: func(us float64) string { return human.Micros(us) + "/op" },
	compare.Seconds:   human.Seconds,
	compare.Millis:    human.Millis,
	compare.Bytes:     human.Bytes[float64],
	compare.Share:     human.Percent,
}

// unitText returns a figure with its unit.
func unitText(x float64, unit compare.Unit) string {
	if format := unitFormats[unit]; format != nil {
		return format(x)
	}
	return human.Number(x)
}

// gateOutcomes holds the words for the outcomes of gates in reports. The JSON
// has the original words.
var gateOutcomes = map[string]string{compare.Held: "passed", compare.Broken: "failed", compare.CannotTell: "cannot tell"}

// GateText returns the outcome of a gate in a sentence, with the figure and the
// limit. It adds the interval only if the outcome is CannotTell.
func GateText(g compare.GateResult) string {
	show := func(x float64) string {
		if g.Relative {
			return human.Change(x)
		}
		return unitText(x, g.Unit)
	}
	text := "gate " + strconv.Quote(g.Gate)
	if g.Side != "" {
		text += " on " + g.Side
	}
	text += ": " + gateOutcomes[g.Outcome]
	if g.Value != nil {
		text += fmt.Sprintf(": %s %s (", metricTitle(g.Metric), show(*g.Value))
		if g.Interval != nil && g.Outcome == compare.CannotTell {
			text += fmt.Sprintf("%s … %s; ", show(g.Interval.Low), show(g.Interval.High))
		}
		text += "limit " + shortest(show(g.Limit)) + ")"
	}
	if g.Why != "" {
		text += ": " + g.Why
	}
	return text
}

// endZeros matches zeros at the end of a decimal fraction.
var endZeros = regexp.MustCompile(`\.0+( |$)|(\.\d*?[1-9])0+( |$)`)

// shortest returns a figure without needless zeros: +5 %, not +5.0 %.
func shortest(figure string) string { return endZeros.ReplaceAllString(figure, "$2$1$3") }

// upperFirst returns text with a capital first letter, to begin a sentence.
func upperFirst(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// outcomeTones holds the colours of the outcomes that show a difference. All
// other outcomes are neutral.
var outcomeTones = map[string]human.Tone{compare.Better: human.Good, compare.Worse: human.Bad}

var gateTones = map[string]human.Tone{compare.Held: human.Good, compare.CannotTell: human.Fair, compare.Broken: human.Bad}
