package report

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/human"
	"slotbench/results/compare"
	"slotbench/results/report/chart"
)

// ComparisonHTML writes a comparison as one page that loads no other file. The
// page begins with a summary. Below it are the texts and tables of Comparison,
// pictures of the intervals, and the latencies of each side over all its runs.
func ComparisonHTML(w io.Writer, c *compare.Comparison, sides []compare.Side, o Options) error {
	c, sides = byProduct(c), slices.Clone(sides)
	for i := range sides {
		sides[i].Name = c.Sides[i].Name
	}
	doc := comparisonDocument(c, o)
	front := newFront(c)
	var parts []part
	for _, s := range doc.Filled() {
		if front != nil && (s.ID == sectionSides || s.ID == sectionConclusion) {
			continue // the summary replaces these sections
		}
		p := newPart(nil, "compare", len(parts), s)
		if s.ID == sectionGates || s.ID == sectionWarnings {
			p.ID = "compare-" + s.ID // the summary links to this section
		}
		for i := range c.Against {
			if s.Title == versus(&c.Against[i]) {
				p.Stills = intervalPictures(c, i)
			}
		}
		parts = append(parts, p)
	}
	if f := sidesFigure(sides); f != nil {
		parts = append(parts, part{ID: "compare-latency", Title: "Response time of the sides", Figures: []drawn{draw(f, "compare")}})
	}
	return writePage(w, page{Title: human.Clean(doc.Title), Front: front, Parts: parts})
}

// versus returns the heading of a pair.
func versus(p *compare.Pair) string { return human.Clean(p.Other + " vs " + p.Base) }

// intervalPictures shows the differences between the sides of a pair, with a row
// for each metric.
func intervalPictures(c *compare.Comparison, pair int) []still {
	p := &c.Against[pair]
	picture := chart.Intervals{
		ID: fmt.Sprintf("intervals-%d", pair), Title: versus(p), Axis: "change against " + human.Clean(p.Base),
		Description: "The change of each metric and its interval; the table above has the figures.",
		Format:      tickChange,
	}
	place := func(ratio float64) float64 { return max(ratio, 0) - 1 }
	if largestRatio(p) > maxLinearRatio {
		place = func(ratio float64) float64 { return math.Log10(min(max(ratio, 1/maxDrawnRatio), maxDrawnRatio)) }
		picture.Axis = "times as much as " + human.Clean(p.Base)
		picture.Ticks = ratioTicks()
	}
	for _, change := range p.Changes {
		if change.Interval == nil || math.IsNaN(change.Ratio) {
			continue
		}
		picture.Rows = append(picture.Rows, chart.Estimate{
			Name: human.Clean(metricTitle(change.Metric)), At: place(change.Ratio), Low: place(change.Interval.Low), High: place(change.Interval.High),
			Outcome: intervalOutcomes[change.Outcome],
		})
	}
	if len(picture.Rows) == 0 {
		return nil
	}
	title := fmt.Sprintf("How far %s is from %s, with %.0f %% intervals", human.Clean(p.Other), human.Clean(p.Base), 100*c.Confidence)
	return []still{plate{title: title, picture: picture}.draw()}
}

var intervalOutcomes = map[string]chart.Outcome{compare.Better: chart.Good, compare.Worse: chart.Bad}

// tickChange formats a change as the label of a tick, without needless decimals.
func tickChange(change float64) string {
	percent := strconv.FormatFloat(100*change, 'g', 4, 64) + " %"
	if change > 0 {
		return "+" + percent
	}
	return strings.Replace(percent, "-", "−", 1)
}

// maxLinearRatio is the largest ratio that a linear axis shows. Larger ratios
// need a logarithmic axis, on which half and twice are equally far from 1.
const maxLinearRatio = 2.5

// maxDrawnRatio is the largest ratio on the logarithmic axis.
const maxDrawnRatio = 1000

// largestRatio returns the largest ratio in the picture of a pair.
func largestRatio(p *compare.Pair) float64 {
	most := 0.0
	for _, change := range p.Changes {
		if change.Interval != nil && !math.IsNaN(change.Ratio) {
			most = max(most, change.Ratio, change.Interval.High)
		}
	}
	return most
}

// ratioTicks returns the ticks of the logarithmic axis.
func ratioTicks() []chart.Tick {
	var ticks []chart.Tick
	for unit := 1 / float64(maxDrawnRatio); unit <= maxDrawnRatio; unit *= 10 {
		for _, m := range []float64{1, 2, 5} {
			ticks = append(ticks, chart.Tick{At: math.Log10(m * unit), Label: "×" + strconv.FormatFloat(m*unit, 'g', 3, 64)})
		}
	}
	return ticks
}

// sidesFigure compares the latencies of the sides, each over all its runs.
func sidesFigure(sides []compare.Side) *figure {
	var all []namedHistogram
	for _, side := range sides {
		var sum *hdrhistogram.Histogram
		for _, run := range side.Runs {
			switch h := histogram(run.Record.Totals.ResponseHDR); {
			case h == nil:
			case sum == nil:
				sum = h
			default:
				sum.Merge(h)
			}
		}
		all = append(all, namedHistogram{side.Name, sum})
	}
	return percentileFigure("sides", "Response time by percentile", "Response time by percentile, a line for each side, of all its runs together.", all)
}
