package report

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// metricFamilies holds the metrics that a conclusion can name, the most
// important first. The metrics of a family measure nearly the same thing, so a
// conclusion names at most maxPerFamily of them.
var metricFamilies = [][]string{
	{"p99", "p50", "p99.9", "p90", "service.p99", "service.p50", "service.p99.9", "service.p90"},
	{"undisturbed.p99"},
	{"delivery.p99", "delivery.p50", "delivery.p99.9", "delivery.p90"},
	{"throughput"}, {"capacity"}, {"cpu"}, {"memory", "memory.key"}, {"migration"}, {"pause"},
}

// maxPerFamily limits how many metrics from one family a conclusion names.
const maxPerFamily = 2

// throughputMatters reports whether a change in throughput is worth mentioning
// although both sides were offered the same load. The change must be
// statistically significant and at least compare.LeastDifference.
func throughputMatters(change *compare.Change) bool {
	return change != nil && change.Interval != nil && max(change.Ratio-1, 1-change.Ratio) >= compare.LeastDifference-1 && !change.Interval.Holds(1)
}

// differs reports whether a change, which may be nil, shows a difference.
func differs(change *compare.Change) bool {
	return change != nil && (change.Outcome == compare.Better || change.Outcome == compare.Worse)
}

// differences returns the changes that the conclusion names: the primary metric
// first, then the metrics of each family.
func differences(c *compare.Comparison, p *compare.Pair) []*compare.Change {
	var all []*compare.Change
	if primary := p.Primary(); differs(primary) {
		all = append(all, primary)
	}
	for _, family := range metricFamilies {
		named := 0
		for _, name := range family {
			change := p.Change(name)
			switch {
			case named == maxPerFamily, !differs(change):
				continue
			case name == "throughput" && c.Primary != name && !throughputMatters(change):
				continue
			case name == "capacity" && differs(p.Change("throughput")): // both are the peak
				continue
			case named > 0 && strings.Contains(name, "."): // a variant of a metric that is already named
				continue
			}
			named++
			if !change.Primary {
				all = append(all, change)
			}
		}
	}
	return all
}

// isSingleRuns reports whether each side has one run, so that there are no statistics.
func isSingleRuns(c *compare.Comparison) bool {
	return !slices.ContainsFunc(c.Sides, func(s compare.Summary) bool { return s.Runs > 1 })
}

// conclusions returns the conclusion for each side other than the base.
func conclusions(c *compare.Comparison) []human.Line {
	if len(c.Against) > 0 && isSingleRuns(c) {
		return human.Say(fmt.Sprintf("Single runs differ by chance: --runs %d tests which differences are real.", c.MinRuns))
	}
	return lists.Map(c.Against, func(p compare.Pair) human.Line { return conclusion(c, &p) })
}

// conclusion returns what a pair's runs show, and what they cannot show.
func conclusion(c *compare.Comparison, p *compare.Pair) human.Line {
	primary := p.Primary()
	title := metricTitle(primary.Metric)
	switch {
	case primary.Outcome == compare.NoClaim && p.Claim != "":
		return human.Line{Text: fmt.Sprintf("Nothing can be said of %s against %s: %s.", p.Other, p.Base, p.Claim)}
	case primary.Outcome == compare.TooFew:
		return human.Line{Text: fmt.Sprintf("Too few runs to tell %s from %s: at least %d of each are needed. The %s is %s, which may be chance.",
			p.Other, p.Base, compare.MinRuns, title, changeText(primary.Ratio))}
	}
	all := differences(c, p)
	primaryText := undecidedText(primary)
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
		by[change.Outcome] = append(by[change.Outcome], fmt.Sprintf("%s (%s)", metricTitle(change.Metric), changeText(change.Ratio)))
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
func undecidedText(change *compare.Change) string {
	title := metricTitle(change.Metric)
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
