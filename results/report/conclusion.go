package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// supported returns a pair without claims about percentiles that have too few requests. Those of each
// run count, but of interleaved runs all requests do for the primary metric, which was chosen in advance.
func supported(c *compare.Comparison, p compare.Pair) *compare.Pair {
	base, other := c.Side(p.Base), c.Side(p.Other)
	if base == nil || other == nil || len(base.Records()) == 0 { // a comparison from JSON has no runs
		return &p
	}
	p.Changes = lists.Map(p.Changes, func(change compare.Change) compare.Change {
		m := assess.Named(change.Metric)
		pooled := change.Primary && base.InTurns() && other.InTurns()
		why := cmp.Or(m.WhyTooFew(base.Records(), pooled), m.WhyTooFew(other.Records(), pooled))
		if why != "" && (differs(&change) || (change.Primary && change.Outcome == compare.NoneShown)) {
			change.Outcome = compare.NoClaim
			change.Note = why
		}
		return change
	})
	return &p
}

// worded is like supported, and also withholds the claims that would mislead people.
func worded(c *compare.Comparison, tested compare.Pair) *compare.Pair {
	return withoutMisleading(c, *supported(c, tested))
}

func withoutMisleading(c *compare.Comparison, p compare.Pair) *compare.Pair {
	p.Changes = slices.Clone(p.Changes)
	base, other := c.Side(p.Base), c.Side(p.Other)
	if base == nil || other == nil || len(base.Records()) == 0 || len(other.Records()) == 0 {
		return &p
	}
	for i, change := range p.Changes {
		if why := whyMisleading(change, base.Records()[0], other.Records()[0]); why != "" && differs(&change) {
			p.Changes[i].Outcome = compare.NoClaim
			p.Changes[i].Note = why
		}
	}
	return &p
}

// whyMisleading says why a real difference between two runs makes neither the better one, or returns "".
func whyMisleading(change compare.Change, a, b *results.Record) string {
	switch unit := assess.Named(change.Metric).Unit; {
	case unit == gate.PerSecond || unit == gate.CPUMicros:
		if x, y := sent.KeysPerRequest(a), sent.KeysPerRequest(b); max(x/y, y/x) > compare.LeastDifference {
			return fmt.Sprintf("the loads name %.4g against %.4g keys a request", y, x)
		}
	case unit != gate.Bytes || change.Primary:
	case change.Metric == "memory" || !knowsKeyMemory(a) || !knowsKeyMemory(b):
		return "it includes the empty process"
	case clientsAndPipeline(a) != clientsAndPipeline(b):
		return "it includes the buffers of other connections or pipelines"
	case sent.MayGrowWithSpeed(a) || sent.MayGrowWithSpeed(b):
		return "the faster system may have been sent more data"
	case math.Abs(gainedPerNode(a)*(change.Ratio-1)) < idleGrowthBytes:
		return "with so few --keys, buffers may explain it"
	}
	return ""
}

// idleGrowthBytes is about how much a server grows under load without any key.
const idleGrowthBytes = 800e3

func gainedPerNode(rec *results.Record) float64 {
	return lists.SumOf(rec.Nodes, func(n results.Node) float64 { return float64(orZero(n.Growth).Bytes) }) / float64(len(rec.Nodes))
}

func knowsKeyMemory(rec *results.Record) bool {
	_, known := assess.Named("memory.key").Value(rec)
	return known && gainedPerNode(rec) > 3*idleGrowthBytes
}

// differs reports whether a change, which may be nil, shows a difference.
func differs(change *compare.Change) bool {
	return change != nil && (change.Outcome == compare.Better || change.Outcome == compare.Worse)
}

// differences returns the changes that the conclusion names: the primary metric, and then the rows
// of the table. Many percentiles worsen together, so it names a worseRow only if it says much more than the others.
func (h *headline) differences(p *compare.Pair) (all []*compare.Change) {
	if primary := p.Primary(); differs(primary) {
		all = append(all, primary)
	}
	for _, r := range h.rows {
		change := p.Change(r.metric)
		if !differs(change) || change.Primary || r.kind == publishedRow {
			continue
		}
		said := slices.ContainsFunc(all, func(named *compare.Change) bool {
			isAlike := named.Outcome == change.Outcome && metricNamed(named.Metric).Unit == metricNamed(r.metric).Unit
			return isAlike && change.Ratio < assess.StallFactor*named.Ratio
		})
		if r.kind != worseRow || !said {
			all = append(all, change)
		}
	}
	return all
}

// concludesOn reports whether any conclusion names a metric.
func (h *headline) concludesOn(metric string) bool {
	return slices.ContainsFunc(h.columns, func(c *column) bool {
		return c.against != nil && slices.Contains(h.differences(c.against), c.against.Change(metric))
	})
}

// titleOf returns the title of a metric's row, or its own if no system has a value.
func (h *headline) titleOf(metric string) string {
	r := lists.Find(h.rows, func(r *row) bool { return r.metric == metric })
	return cmp.Or(strings.TrimSpace(orZero(r).title), metricTitle(metric))
}

// isSingleRuns reports whether each side has one run, so that there are no statistics.
func isSingleRuns(c *compare.Comparison) bool {
	return !slices.ContainsFunc(c.Sides, func(s compare.Summary) bool { return s.Runs > 1 })
}

// conclusions returns the conclusion for each side other than the base.
func (h *headline) conclusions(c *compare.Comparison) []human.Line {
	if len(c.Against) > 0 && isSingleRuns(c) {
		return human.Say(fmt.Sprintf("Single runs differ by chance: --runs %d tests which differences are real.", c.MinRuns))
	}
	return lists.Map(c.Against, func(p compare.Pair) human.Line { return h.conclusion(worded(c, p)) })
}

// conclusion returns what a pair's runs show, and what they cannot show.
func (h *headline) conclusion(p *compare.Pair) human.Line {
	primary := p.Primary()
	title := h.titleOf(primary.Metric)
	switch {
	case primary.Outcome == compare.NoClaim && p.Claim != "":
		return human.Line{Text: fmt.Sprintf("Nothing can be said of %s against %s: %s.", p.Other, p.Base, p.Claim)}
	case primary.Outcome == compare.TooFew:
		return human.Line{Text: fmt.Sprintf("Too few runs to tell %s from %s: at least %d of each are needed. The %s is %s, which may be chance.",
			p.Other, p.Base, compare.MinRuns, title, changeText(primary.Ratio))}
	}
	all := h.differences(p)
	primaryText := undecidedText(title, primary)
	open := primary.Outcome == compare.NoClaim || primary.Outcome == compare.NotMeasured
	switch {
	case len(all) > 0:
	case open:
		return human.Line{Text: fmt.Sprintf("No conclusion about %s against %s in %s.", p.Other, p.Base, primaryText)}
	default:
		return human.Line{Text: fmt.Sprintf("No difference shown between %s and %s. %s.", p.Other, p.Base, upperFirst(primaryText))}
	}
	by := map[string][]string{}
	for _, change := range all {
		by[change.Outcome] = append(by[change.Outcome], fmt.Sprintf("%s (%s)", h.titleOf(change.Metric), changeText(change.Ratio)))
	}
	first, second := compare.Worse, compare.Better
	if all[0].Outcome == compare.Better {
		first, second = second, first
	}
	line := human.Line{Tone: outcomeTones[first]}
	line.Text = fmt.Sprintf("%s is %s than %s in %s", p.Other, strings.ToUpper(first), p.Base, human.Enumerate(by[first], "and"))
	if len(by[second]) > 0 {
		line.Text += fmt.Sprintf(", but %s in %s", strings.ToUpper(second), human.Enumerate(by[second], "and"))
		line.Tone = human.Fair
	}
	line.Text += "."
	if !slices.Contains(all, primary) {
		lead := "No difference shown"
		if open {
			lead = "No conclusion"
		}
		sentences := []string{line.Text, fmt.Sprintf("%s in %s.", lead, primaryText)}
		if strings.HasPrefix(all[0].Metric, "memory") { // speed does not differ, which is what most users asked
			slices.Reverse(sentences)
		}
		line.Text = strings.Join(sentences, " ")
	}
	return line
}

// undecidedText describes a change that is neither better nor worse.
func undecidedText(title string, change *compare.Change) string {
	text := title + ": " + changeText(change.Ratio)
	switch change.Outcome {
	case compare.NotMeasured:
		return title + ": " + change.Note
	case compare.NoClaim:
		return text + ", but " + change.Note
	case compare.Negligible:
		return text + ", which two processes of one program may differ by"
	}
	if pooled := change.Pooled; pooled != nil && max(*pooled/change.Ratio, change.Ratio / *pooled) >= assess.StallFactor {
		return fmt.Sprintf("%s in the typical run, but %s over all requests", text, changeText(*pooled))
	}
	return text + ", which may be chance"
}

// referenceProduct is the product of the reference server in records. Its version is
// that of the Redis which it imitates, and would read as the version of slotbench.
const referenceProduct = product.Reference

// TargetName returns the name of a run's target for people, such as "Redis 7.0.15".
func TargetName(t results.Target) string { return tables.TargetName(t) }

// ProductText is results.ProductText.
func ProductText(text string) string { return results.ProductText(text) }
