package cache

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// Shares of the reads from which the answer mentions something.
const (
	notableMisses = 0.0005
	notableGap    = 0.01
	notableStep   = 0.03
	notableDrift  = 0.03
)

// ratio formats a hit ratio. It never rounds one up to 100 %.
func ratio(hits float64) string {
	if hits > 0.999 && hits < 0.999999 {
		return fmt.Sprintf("%.2f %%", math.Floor(1e4*hits)/100)
	}
	return fmt.Sprintf("%.1f %%", 100*hits)
}

// figure formats the hit ratio of a point that has one, with a notable sampling error.
func figure(p *Point) string {
	if p.Unconfirmed != nil {
		return fmt.Sprintf("perhaps %.0f %%", 100**p.Unconfirmed)
	}
	if p.simulated.Error < 0.001 {
		return ratio(*p.Hits)
	}
	return fmt.Sprintf("%.1f ± %.1f %%", 100**p.Hits, 100*p.simulated.Error)
}

func bounds(p *Point) string {
	return fmt.Sprintf("between %s and %s", ratio(p.AtLeast), ratio(p.AtMost))
}

// memory names a maxmemory.
func (r *Report) memory(bytes int64) string {
	if r.Assumed.Nodes == 1 {
		return human.Bytes(bytes)
	}
	return fmt.Sprintf("%s on each of %d nodes", human.Bytes(bytes), r.Assumed.Nodes)
}

// answer returns the first lines of the report.
func (r *Report) answer() []human.Line {
	var lines []human.Line
	if own := r.options.OwnBytes; r.answers(own) {
		lines = human.Say("The server's maxmemory is " + r.memory(own) + ".")
	}
	for i := range r.Answers {
		lines = append(lines, r.sayPoint(&r.Answers[i], i == 0))
	}
	for _, bytes := range r.options.Sizes {
		if bytes < r.smallestBytes && !r.answers(bytes) {
			lines = append(lines, fair("%s is too small for the sample of this traffic, which shows sizes from %s.",
				human.Bytes(bytes), human.Bytes(r.smallestBytes)))
		}
	}
	if len(r.Answers) == 0 && len(r.options.Sizes) == 0 {
		lines = append(lines, r.sayNoSize())
	}
	if !r.confirmed() {
		return lines
	}
	return slices.Concat(lines, r.sayKeyspaceHits(), r.sayCeiling(), r.sayBetterPolicies(), r.sayAgreement())
}

func (r *Report) answers(bytes int64) bool {
	return slices.ContainsFunc(r.Answers, func(p Point) bool { return p.Bytes == bytes })
}

func fair(format string, args ...any) human.Line {
	return human.Line{Text: fmt.Sprintf(format, args...), Tone: human.Fair}
}

func (r *Report) sayPoint(p *Point, withDoubled bool) human.Line {
	switch {
	case !p.simulated.Supported() && r.options.Hits > 0:
		return fair("%s give at least %s hits with %s. The traffic is too short to tell whether less would do.",
			r.memory(p.Bytes), ratio(p.AtLeast), r.Curves[0].Policy)
	case !p.simulated.Supported():
		return fair("The traffic is too short for %s: the hit ratio is %s.", r.memory(p.Bytes), bounds(p))
	case p.Hits == nil:
		return fair("The sample is too uneven for an exact result at %s: the hit ratio is %s.", r.memory(p.Bytes), bounds(p))
	}
	text := fmt.Sprintf("%s give %s hits with %s", r.memory(p.Bytes), figure(p), r.Curves[0].Policy)
	if withDoubled && r.Doubled.Hits != nil {
		text += "; doubling that gives " + figure(r.Doubled)
	}
	return human.Line{Text: text + "."}
}

// sayKeyspaceHits gives the ratio in INFO, if it differs from the application's.
func (r *Report) sayKeyspaceHits() []human.Line {
	if len(r.Answers) == 0 || r.Answers[0].Hits == nil {
		return nil
	}
	p := &r.Answers[0]
	if math.Abs(*p.KeyspaceHits-*p.Hits) < notableGap {
		return nil
	}
	return human.Say(fmt.Sprintf("These are the application's hit ratios. At %s, keyspace_hits would be %s of the reads, "+
		"since it also counts those that the library adds to a request.", human.Bytes(p.Bytes), ratio(*p.KeyspaceHits)))
}

// sayAgreement gives the test of the hit ratio, if there was one. That of the memory alone
// is among the assumptions.
func (r *Report) sayAgreement() []human.Line {
	c := r.Present.hitsCheck()
	if c == nil || c.gap() >= nearMiss {
		return nil
	}
	return human.Say("The model agrees with the recorded server, which had " + c.String() + ".")
}

func (r *Report) sayNoSize() human.Line {
	switch wanted := r.options.Hits; {
	case wanted > r.Ceiling.AtMost:
		return human.Line{Text: fmt.Sprintf("No size gives %s hits.", ratio(wanted)), Tone: human.Bad}
	case wanted > 0:
		return fair("The traffic does not show a size that gives %s hits.", ratio(wanted))
	}
	return fair("The traffic supports no hit ratio for any size.")
}

// sayCeiling says what the largest cache would give, or where the data ends.
func (r *Report) sayCeiling() []human.Line {
	c := &r.Ceiling
	if !c.simulated.Supported() {
		end := "The traffic is too short"
		if points := r.Curves[0].Points; len(points) > 0 {
			last := points[len(points)-1].Bytes
			end = fmt.Sprintf("The curve ends at %s, because the traffic is too short to fill more", human.Bytes(last))
		}
		return []human.Line{fair("%s: %s of the reads are the first of their keys. "+
			"A cache without a limit gives %s; record for longer to know: %s.", end, ratio(c.simulated.Unknown), bounds(c), r.longerFlag())}
	}
	if c.Hits == nil {
		return human.Say(fmt.Sprintf("All keys fit into about %s, which give %s.", r.memory(r.FitsBytes), bounds(c)))
	}
	return human.Say(fmt.Sprintf("All keys so far fit into %s, which give %s.", r.memory(r.FitsBytes), figure(c)))
}

// longerFlag returns the flag for five times as much traffic. That is only a next try: the
// traffic does not show how many keys are still to come.
func (r *Report) longerFlag() string {
	minutes := max(1, math.Round(5*r.Traffic.Seconds/60))
	if r.options.Model.Untimed || minutes > keyset.MaxMonitor.Minutes() {
		return "try a log that is five times as long"
	}
	return fmt.Sprintf("try --monitor %.0fm with the server's URL", minutes)
}

type cause struct {
	column, label string
	share         float64
}

func causesOf(m *hitcurve.Misses) []cause {
	return []cause{
		{"evicted", "was evicted", m.Evicted},
		{"first_read", "is read for the first time", m.First},
		{"expired", "has expired", m.Expired},
		{"deleted", "was deleted", m.Deleted},
		{"never_written", "is never written", m.Absent},
	}
}

// sayBetterPolicies names the policies that beat the first answer.
func (r *Report) sayBetterPolicies() (lines []human.Line) {
	if len(r.Answers) == 0 || r.Answers[0].Hits == nil {
		return nil
	}
	p := &r.Answers[0]
	for _, curve := range r.Curves[1:] {
		if other := curve.at(p.Bytes); other != nil && *other.Hits >= *p.Hits+notableGap {
			lines = append(lines, human.Line{Text: fmt.Sprintf("%s gives %s at %s.", curve.Policy, figure(other), human.Bytes(p.Bytes))})
		}
	}
	return lines
}

// at returns the point for a size, or nil if it has no figure.
func (c *Curve) at(bytes int64) *Point {
	if at := slices.IndexFunc(c.Points, func(p Point) bool { return p.Bytes == bytes }); at >= 0 {
		return &c.Points[at]
	}
	return nil
}
