package sweep

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

// Document implements experiment.Content.
func (r *Result) Document() *human.Document {
	chart := human.Section{Charts: []human.Chart{r.chart(r.Metric)}}
	answer := human.Section{Role: human.Answer, Title: "What the runs show", Notes: human.Say(r.answer()...)}
	news, repeats := r.verdict.Split(r.allNotices())
	doc := &human.Document{Title: r.title(), Origin: r.origin, Notices: news, TableWidth: screenWidth}
	doc.Sections = append(r.overviews(), chart, answer)
	if r.sample != nil {
		doc.Commands = tables.Commands(r.sample)
	}
	if r.lacksMetric() {
		doc.Sections = []human.Section{{Lead: answer.Notes}, r.verdict.Section()}
	}
	doc.Sections = append(doc.Sections, r.publishedSection(human.OnTerminal), r.publishedSection(human.OffTerminal))
	for i := range r.Curves {
		doc.Sections = append(doc.Sections, r.section(&r.Curves[i]))
	}
	doc.Sections = append(doc.Sections, human.Section{Role: human.Answer, Notes: r.unsentNotes()})
	doc.Sections = append(doc.Sections, bycommand.Sections("point", r.systems(r.nameOf), r.newFootnotes(), human.Evidence)...)
	details := r.verdict.Details(repeats)
	details.Only = human.OffTerminal
	var others []human.Chart
	for _, metric := range r.usual() {
		if metric != r.Metric && slices.Contains([]string{throughput, p99, outsideP99, migration, skew}, metric) {
			others = append(others, r.chart(metric))
		}
	}
	for _, metric := range lists.Where(r.others(), isOccasional) {
		others = append(others, r.chart(metric))
	}
	doc.Sections = append(doc.Sections, bycommand.Iterations(r.systems(r.nameOf)), bycommand.Outcomes(r.systems(r.nameOf)),
		human.Section{Only: human.OffTerminal, Title: "Other metrics", Charts: others},
		overtime.Systems(lists.Map(r.points(), func(p Point) overtime.System { return overtime.System{Name: r.nameOf(p), Runs: p.runs} })),
		details,
		human.Section{Title: "How it was measured", Notes: lists.Map(r.notes(), human.Item)},
		human.Section{Only: human.OnTerminal, Role: human.Detail, Notes: human.Say(r.sharedLoad())})
	doc.Sections = append(doc.Sections, tables.MainTable(lists.Map(r.points(), r.mainRow))...)
	return doc
}

// unsentNotes says how many of the errors are requests that no server got, if there are any.
func (r *Result) unsentNotes() []human.Line {
	runs := slices.Concat(lists.Map(r.points(), func(p Point) []*results.Record { return p.runs })...)
	unsent := assess.Unsent(runs...)
	if unsent == 0 {
		return nil
	}
	return human.Say(fmt.Sprintf("Of the %s at all points, %s were requests that were never sent.",
		human.Counted(assess.Counts(runs).Errors, "error"), human.Count(unsent)))
}

// nameOf returns what tells a point from all others.
func (r *Result) nameOf(p Point) string {
	if len(r.Curves) > 1 {
		return p.curve.Name + " at " + r.Varied[0].at(p.Value)
	}
	return r.Varied[0].at(p.Value)
}

var (
	sweepPartial = notice.Define("sweep_partial", notice.Warning)
	sweepStored  = notice.Define("sweep_not_measured_again", notice.Warning)
)

// allNotices returns the notices of the sweep itself, and those of its runs.
func (r *Result) allNotices() (notices notice.List) {
	if r.Rounds < r.PlannedRounds {
		notices.Addf(sweepPartial, "PARTIAL: %d of %d rounds are complete", r.Rounds, r.PlannedRounds)
	}
	if r.stored {
		notices.Addf(sweepStored, "nothing new was measured: the folder already held these rounds, from %s", r.period())
	}
	for _, p := range r.points() {
		notices.Add(tables.Failure(p.curve.Name+" at "+r.Varied[0].at(p.Value), p.Failure)...)
	}
	return notice.Merge(notices, r.nodesNotice(), r.Notices)
}

// timeLayout is the form of a moment in a sentence.
const timeLayout = "2006-01-02 15:04"

// period says when the sweep was measured.
func (r *Result) period() string {
	from, to := r.Started.Format(timeLayout), r.Ended.Format(timeLayout)
	if from[:len(time.DateOnly)] == to[:len(time.DateOnly)] {
		return from
	}
	return from + " to " + to
}

func (r *Result) title() string {
	return fmt.Sprintf("%s by %s, workload %s", r.metric.Title, human.Enumerate(r.settingNames(), "and"), r.Workload)
}

// The ratios of the largest to the smallest value from which an axis is
// logarithmic. That of figures is higher, since people compare their heights.
const (
	settingLogFrom = 8
	figureLogFrom  = 30
)

func (r *Result) chart(metric string) plot.Curves {
	m := assess.Named(metric)
	setting := r.Varied[0]
	c := plot.Curves{
		Title: r.titleOf(m.Name) + " by " + setting.Name,
		X:     plot.Axis{Label: setting.Name},
		Y:     plot.Axis{Label: r.titleOf(m.Name), Zero: true, Format: tables.Ticks(m.Unit)},
		Band:  human.Significant(100*r.Confidence, 2) + " % interval",
		Doubt: r.doubt(),
	}
	c.Description = c.Title + "; the tables hold the same numbers."
	if m.Unit == gate.PerSecond {
		c.Y.Label = "ops/s"
		if metric == "iteration.rate" {
			c.Y.Label = "iterations/s"
		}
	}
	xs, shape := setting.numbers(), plot.Joined
	if xs == nil {
		shape = plot.Dots
		for i := range setting.Values {
			xs = append(xs, float64(i+1))
		}
	}
	c.X.Log = shape == plot.Joined && xs[0] > 0 && xs[len(xs)-1] >= settingLogFrom*xs[0] && !evenlySpaced(xs)
	for i, value := range setting.Values {
		c.X.Ticks = append(c.X.Ticks, plot.Tick{At: xs[i], Label: value})
	}
	least, most := math.Inf(1), 0.0
	for _, curve := range r.Curves {
		line := plot.Line{Name: curve.Name, Shape: shape}
		if curve.Third != "" {
			line.Family, line.Kind = curve.System+" with "+r.Varied[1].at(curve.Second), curve.Third
		} else if len(r.journal.Systems) > 1 && curve.Second != "" {
			line.Family, line.Kind = curve.System, curve.Second
		}
		for i, p := range curve.Points {
			dot := plot.Point{X: xs[i], Y: math.NaN(), Doubtful: p.doubt != ""}
			if e, known := p.Figures[metric]; known {
				dot.Y = e.Value
				dot.Note = fmt.Sprintf("%s at %s: %s, %s", curve.Name, setting.at(p.Value), p.text(m.Name), p.verdictText())
				least, most = min(least, e.Value), max(most, e.Value)
				if e.Interval != nil {
					dot.Low, dot.High = e.Interval.Low, e.Interval.High
				}
			}
			line.Points = append(line.Points, dot)
		}
		c.Lines = append(c.Lines, line)
	}
	c.Y.Log = least > 0 && most >= figureLogFrom*least
	if r.scales() && metric == r.Metric {
		return r.withIdeal(c)
	}
	return c
}

// evenlySpaced reports whether the first and the last step between numbers are alike.
func evenlySpaced(xs []float64) bool {
	return len(xs) > 2 && xs[len(xs)-1]-xs[len(xs)-2] < 2*(xs[1]-xs[0])
}

// limitNames holds the words for the limits whose stored names would not be understood.
var limitNames = map[string]string{
	assess.ByNoise: "noise", assess.ByShared: "shared CPUs", assess.ByTurns: "short time slices", assess.ByThreads: "idle I/O threads",
}

// doubt says what limited the hollow points.
func (r *Result) doubt() string {
	var limits []string
	for _, l := range limitTexts {
		if l.limit != ByFailure && r.has(func(p Point) bool { return p.doubt == l.limit }) {
			limits = append(limits, cmp.Or(limitNames[l.limit], l.limit))
		}
	}
	return "limited by " + human.Enumerate(limits, "or")
}

func (p *Point) verdictText() string {
	switch p.doubt {
	case ByFailure:
		return "left out"
	case ByCores:
		return p.Verdict + ", few cores"
	case assess.ByShared:
		return "shared"
	case assess.ByThreads:
		return p.Verdict + ", idle threads"
	case assess.ByTurns:
		return p.Verdict + ", short slices"
	}
	return cmp.Or(p.Verdict, "no run")
}

// section returns the table of a curve.
func (r *Result) section(c *Curve) human.Section {
	beside := p99
	if r.Metric != throughput {
		beside = throughput
	}
	if r.Varied[0].Name == "popularity" && r.Metric != skew && c.Points[0].figure(skew).Known {
		beside = skew
	}
	efficiencyHead := "efficiency"
	if r.scales() { // the first table has the efficiency
		efficiencyHead = "skew limit"
	}
	t := human.NewTable(r.Varied[0].Name, r.Metric, "±", "step", efficiencyHead, "against", "CPUs used", beside, "verdict").
		Numbers(0).Texts(8)
	s := human.Section{Title: c.Name}
	for i, p := range c.Points {
		efficiency := r.efficiencyCell(c, i)
		if r.scales() {
			efficiency = ""
		}
		if i > 0 && p.CeilingEfficiency != nil {
			efficiency = wholePercent(*p.CeilingEfficiency)
		}
		t.Add(r.Varied[0].label(p.Value), p.figure(r.Metric).String(), p.Figures[r.Metric].spread(), p.Step.factor(), efficiency, p.Against.factor(),
			p.text(cpusUsed), p.text(beside), p.verdictText())
	}
	s.Table = t.WithoutEmpty()
	products := slices.Compact(lists.Map(c.where(func(p *Point) bool { return p.Failure == "" }), func(p *Point) string { return p.Product }))
	if len(products) == 1 && products[0] != "" {
		s.Title += " (" + tables.ProductName(products[0]) + ")"
	}
	if last := c.Points[len(c.Points)-1]; r.Varied[0].Name == cores && last.sample != nil {
		shape := tables.Shape(last.sample)
		if limit := tables.MemoryLimit(last.sample); limit != "" {
			shape += ", " + limit
		}
		s.Notes = human.Say(fmt.Sprintf("at cores %s: %s", last.Value, shape))
	}
	return s
}

// text returns a figure of the point, or "" if it has none.
func (p *Point) text(metric string) string {
	if f := p.figure(metric); f.Known {
		return f.String()
	}
	return ""
}

// text formats a ratio.
func (e *Estimate) text(format func(float64) string) string {
	if e == nil {
		return ""
	}
	return format(e.Value)
}

// spread returns the longer arm of the interval, as a share of the value.
func (e Estimate) spread() string {
	if e.Interval == nil {
		return ""
	}
	return human.Percent(e.Interval.High/e.Value - 1)
}

// factor formats a ratio, and marks it unless it is shown to differ from 1.
func (e *Estimate) factor() string {
	return e.text(func(ratio float64) string { return e.mark() + factorText(ratio) + "×" })
}

// method says how the points of a round are measured.
func (j *journal) method() string {
	if j.turn() == 0 {
		return "one after the other in a random order"
	}
	return "in interleaved slices of " + strings.Replace(j.turn().String(), "ms", " ms", 1)
}

// notes says how the sweep was measured, and how its tables are read.
func (r *Result) notes() []string {
	method := fmt.Sprintf("%s of all points, %s", human.Counted(r.Rounds, "round"), r.journal.method())
	if r.Rounds == 0 {
		method = "a part of the first round, " + r.journal.method()
	}
	if r.sample.Target.Launched {
		method += ", with new servers in each"
	}
	if r.journal.Why != "" {
		method += " (" + r.journal.Why + ")"
	}
	method += ", on " + r.period()
	legend := "± is the 95 % interval. Step: the ratio to the point before"
	if len(r.Curves) > 1 && len(r.Varied) == 1 {
		legend += "; against: to " + r.Curves[0].Name
	} else if len(r.Curves) > 1 {
		legend += "; against: to the first system, or within that to the first curve"
	}
	notes := append([]string{method}, r.ownLoads()...)
	notes = append(notes, legend+"; ~: not shown to differ from 1")
	if !r.scales() && r.has(func(p Point) bool { return p.Efficiency != nil }) {
		notes = append(notes, "efficiency: the step divided by the growth of "+r.Varied[0].Name+
			"; in brackets if one of its points was limited, so that it is not the server's")
	}
	if r.has(func(p Point) bool { return p.Ceiling != nil }) {
		notes = append(notes, "skew limit: the efficiency of perfect shards, which can be no faster than their busiest node")
	}
	if r.has(func(p Point) bool { return p.doubt == ByCores }) {
		notes = append(notes, fmt.Sprintf("few cores: the servers had more threads than loadgen left them of this machine's %s",
			human.Counted(r.sample.Environment.CPUs, "CPU")))
	}
	if r.has(func(p Point) bool { return p.sample != nil && p.sample.Target.Mode != r.sample.Target.Mode }) {
		notes = append(notes, "some points are clusters and others standalone servers, which do less for each request")
	}
	if !r.sample.Target.Launched {
		notes = append(notes, "existing servers are never restarted: the intervals hold for these processes")
	}
	return notes
}
