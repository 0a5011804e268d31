package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// A sentence picks from all pairs of points of its curve. So it uses intervals that
// hold for all these pairs together, which are wider than those of the tables.

// levelWithin is the largest change that the runs may leave open where a sentence
// says that there is no further one.
const levelWithin = 0.1

// answer returns a sentence for each curve, and then one for each curve that has a base.
func (r *Result) answer() (sentences []string) {
	if r.lacksMetric() {
		return []string{fmt.Sprintf("No answer: %v. Repeat the command with another --primary.", r.Curves[0].Points[0].lacking)}
	}
	if r.Rounds < compare.MinRuns {
		return []string{fmt.Sprintf("No answer yet: intervals need %d complete rounds, and the sweep has %d.", compare.MinRuns, r.Rounds)}
	}
	for i := range r.Curves {
		c := &r.Curves[i]
		sentences = append(sentences, c.Name+": "+r.describe(c)+r.scalingText(c))
	}
	for i := range r.Curves {
		if text := r.against(&r.Curves[i]); text != "" {
			sentences = append(sentences, text)
		}
	}
	return sentences
}

// lacksMetric reports whether the runs of every point lack the primary metric, although nothing failed.
func (r *Result) lacksMetric() bool {
	return !r.HasErrors() && !r.has(func(p Point) bool { return p.lacking == nil })
}

func (p *Point) hasInterval() bool {
	return p.primary != nil && p.primary.Interval() != nil
}

// speaks reports whether something can be concluded about the server from a point.
func (p *Point) speaks() bool { return p.doubt == "" && p.hasInterval() }

// isSound reports whether a point is a true figure of the whole setup: the servers,
// the load generator and the machine together.
func (p *Point) isSound() bool {
	return p.hasInterval() && slices.Contains([]string{"", assess.ByNoise, assess.ByLoadgen, assess.ByConnections, ByCores}, p.doubt)
}

// where returns the points of a curve that match.
func (c *Curve) where(matches func(*Point) bool) (points []*Point) {
	for i := range c.Points {
		if matches(&c.Points[i]) {
			points = append(points, &c.Points[i])
		}
	}
	return points
}

// stretch holds the points that a sentence is about.
type stretch struct {
	points  []*Point
	setting Setting
}

func (s stretch) ratio(from, to int) *Estimate {
	return s.points[to].over(s.points[from], len(s.points)*(len(s.points)-1)/2)
}

// leg is a part of a curve in which the metric moves one way.
type leg struct{ from, to, sign int }

// nextLeg returns the first leg that begins at a point or after it. A leg ends at
// the last point that is shown to lie beyond its end so far, before the curve turns.
func (s stretch) nextLeg(start int) (l leg) {
	for to := start + 1; to < len(s.points); to++ {
		for from := start; from < to && l.sign == 0; from++ {
			l = leg{from, to, s.ratio(from, to).sign()}
		}
		if l.sign == 0 || l.to == to {
			continue
		}
		switch s.ratio(l.to, to).sign() {
		case l.sign:
			l.to = to
		case -l.sign:
			return l
		}
	}
	return l
}

// room returns the range of changes that the runs leave open, from one point to
// those after it.
func (s stretch) room(from int) gate.Interval {
	room := gate.Interval{Low: 1, High: 1}
	for to := from + 1; to < len(s.points); to++ {
		if i := s.ratio(from, to).Interval; i != nil {
			room = gate.Interval{Low: min(room.Low, i.Low), High: max(room.High, i.High)}
		}
	}
	return room
}

// describe says how the metric depends on the first setting. It speaks of the server
// only by the points that nothing else limited, and names the others.
func (r *Result) describe(c *Curve) string {
	setting := r.Varied[0]
	server := stretch{c.where((*Point).speaks), setting}
	whole := stretch{lists.Map(c.where((*Point).isSound), (*Point).ofWholeSetup), setting}
	switch {
	case len(whole.points) < 2:
		return fmt.Sprintf("the runs cannot tell how %s depends on %s.%s", r.metric.Title, setting.Name, r.limits(c))
	case len(server.points) < 2:
		return fmt.Sprintf("no answer about the server.%s For server, loadgen and machine together, %s.",
			r.limits(c), whole.describe(r.metric.Title))
	}
	text := server.describe(r.metric.Title) + "." + r.limits(c)
	if len(whole.points) > len(server.points) {
		text += fmt.Sprintf(" For server, loadgen and machine together, %s.", whole.describe(r.metric.Title))
	}
	return text
}

// describe says how a metric moves along two points or more.
func (s stretch) describe(metric string) string {
	withheld := s.withheld()
	switch {
	case withheld != "" && !s.showsDifference(): // "no change was shown" would sound like an answer
		return fmt.Sprintf("no conclusion about %s %s", metric, withheld)
	case withheld != "":
		withheld = "; no conclusion " + withheld
	}
	if s.setting.numbers() == nil {
		return s.ranking(metric) + withheld
	}
	return s.slopes(metric) + withheld
}

// withheld names the first two points whose ratio allows no conclusion, and says why; or returns "".
func (s stretch) withheld() string {
	for to := range s.points {
		for from := range to {
			if ratio := s.ratio(from, to); ratio.isWithheld() {
				return fmt.Sprintf("between %s and %s (%s)", s.setting.at(s.points[from].Value), s.points[to].Value, ratio.why)
			}
		}
	}
	return ""
}

// showsDifference reports whether any two points are shown to differ.
func (s stretch) showsDifference() bool { return s.nextLeg(0).sign != 0 }

// slopes describes a setting whose values are numbers.
func (s stretch) slopes(metric string) string {
	var parts []string
	var last leg
	for l := s.nextLeg(0); l.sign != 0; l = s.nextLeg(l.to) {
		verb := map[int]string{1: "grows", -1: "falls"}[l.sign]
		parts = append(parts, fmt.Sprintf("%s from %s up to %s (%s)",
			verb, s.setting.at(s.points[l.from].Value), s.points[l.to].Value, ratioText(s.ratio(l.from, l.to))))
		last = l
	}
	end := s.points[len(s.points)-1].Value
	room := s.room(last.to)
	if len(parts) == 0 {
		return fmt.Sprintf("no change of %s was shown from %s up to %s (%s)",
			metric, s.setting.at(s.points[0].Value), end, changesText(room))
	}
	text := metric + " " + strings.Join(parts, ", and then ")
	further := map[int]float64{1: room.High - 1, -1: room.Low - 1}[last.sign]
	switch {
	case last.to == len(s.points)-1:
		return text
	case max(further, -further) <= levelWithin:
		return fmt.Sprintf("%s, and no further up to %s (at most %s)", text, end, human.Change(further))
	}
	return fmt.Sprintf("%s; from there up to %s the runs cannot tell (%s)", text, end, changesText(room))
}

// ranking describes a setting whose values have no order.
func (s stretch) ranking(metric string) string {
	slices.SortStableFunc(s.points, func(a, b *Point) int { return cmp.Compare(a.primary.Value, b.primary.Value) })
	top := len(s.points) - 1
	var below []string
	for i := top - 1; i >= 0; i-- {
		if ratio := s.ratio(i, top); ratio.sign() > 0 {
			below = append(below, fmt.Sprintf("%s (%s)", s.points[i].Value, ratioText(ratio)))
		}
	}
	if len(below) == 0 {
		return fmt.Sprintf("no difference in %s was shown between %s (%s)",
			metric, s.setting.at(valuesText(s.points)), changesText(s.room(0)))
	}
	return fmt.Sprintf("%s is higher with %s than with %s", metric, s.setting.at(s.points[top].Value), human.Enumerate(below, "or"))
}

// limits names the points of a curve that say nothing about the server, and why.
func (r *Result) limits(c *Curve) (text string) {
	for _, l := range limitTexts {
		if points := c.where(func(p *Point) bool { return p.doubt == l.limit }); len(points) > 0 && !r.isInVerdict(l.limit) {
			text += " " + fmt.Sprintf(l.text, r.Varied[0].at(valuesText(points))) + "."
		}
	}
	if points := c.where(func(p *Point) bool { return p.lacking != nil }); len(points) > 0 {
		text += fmt.Sprintf(" At %s, %v.", r.Varied[0].at(valuesText(points)), points[0].lacking)
	}
	return text
}

// against holds a curve against its base, where the runs allow a conclusion. It also says why
// they allow none, unless the curves' own sentences name what limited those points.
func (r *Result) against(c *Curve) string {
	bySign := map[int][]string{}
	var withheld []*Point
	for i := range c.Points {
		switch p := &c.Points[i]; {
		case p.change == nil || p.change.Interval == nil:
		case p.change.sign() != 0:
			bySign[p.change.sign()] = append(bySign[p.change.sign()], p.Value+" ("+ratioText(p.change)+")")
		case !p.speaks() || !c.base.Points[i].speaks():
		case p.change.isWithheld():
			withheld = append(withheld, p)
		default:
			bySign[0] = append(bySign[0], p.Value)
		}
	}
	var parts []string
	for _, sign := range []int{1, -1, 0} {
		words := map[int]string{1: r.metric.Title + " is higher", -1: r.metric.Title + " is lower", 0: "no difference was shown"}[sign]
		if values := bySign[sign]; len(values) > 0 {
			parts = append(parts, words+" at "+r.Varied[0].at(human.Enumerate(values, "and")))
		}
	}
	if len(withheld) > 0 {
		parts = append(parts, fmt.Sprintf("no conclusion at %s (%s)", r.Varied[0].at(valuesText(withheld)), withheld[0].Why))
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("%s against %s: %s.", c.Name, c.Base, strings.Join(parts, "; "))
}

func valuesText(points []*Point) string {
	return human.Enumerate(lists.Map(points, func(p *Point) string { return p.Value }), "and")
}

// ratioText formats a ratio with its interval: "9.10 times, 8.71 … 9.52", or as a
// change if it is below 2.
func ratioText(e *Estimate) string {
	switch {
	case e.Interval == nil:
		return human.Change(e.Value - 1)
	case e.Value < 2:
		return human.Change(e.Value-1) + ", " + changesText(*e.Interval)
	}
	return fmt.Sprintf("%s times, %s … %s", factorText(e.Value), factorText(e.Interval.Low), factorText(e.Interval.High))
}

func factorText(ratio float64) string { return human.Significant(ratio, 3) }

func changesText(i gate.Interval) string {
	return strings.TrimSuffix(human.Change(i.Low-1), " %") + " … " + human.Change(i.High-1)
}
