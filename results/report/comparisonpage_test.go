package report

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results/compare"
	"slotbench/results/tables"
	"slotbench/results/verdict"
)

// TestOverviewConclusions checks the first sentence of a page.
func TestOverviewConclusions(t *testing.T) {
	all := comparisons()
	for _, test := range []struct {
		of, text string
		tone     human.Tone
	}{
		{"slower", "local:redis is WORSE than reference in p99 latency (+11.6 %) and p50 latency (+11.6 %).", human.Bad},
		{"three", "local:redis is BETTER than reference in p99 latency (−18.9 %) and p50 latency (−18.9 %).", human.Good},
		{"same", "No difference shown between after and before in p99 latency: +0.26 %, which may be chance.", human.Plain},
		{"few", "Too few runs to tell local:redis from reference: with fewer than 5 of each, ×13.6 in p99 latency may be chance.", human.Plain},
		{"errors", "Nothing can be said of local:redis against reference: 1 of 5 runs of Redis 7.0.15 have the verdict ERRORS (requests failed).", human.Plain},
	} {
		if got := comparisonHeadline(all[test.of]).conclusions(all[test.of])[0]; got.Text != test.text || got.Tone != test.tone {
			t.Errorf("%s: unexpected conclusion %+v", test.of, got)
		}
	}
}

// sectionOrder returns the IDs of a page's sections that are among some, in the order of the page.
func sectionOrder(doc *human.Document, ids ...string) []string {
	all := lists.Map(doc.Filled(human.OnPage), func(s human.Section) string { return s.ID })
	return lists.Where(all, func(id string) bool { return slices.Contains(ids, id) })
}

func TestAComparisonsPageGivesTheAnswerFirst(t *testing.T) {
	doc := comparisonPage(comparisonHeadline(comparisons()["slower"]), nil, Options{})
	want := []string{tables.ConditionsID, verdict.ID, tables.ConclusionID, gate.TableName, tables.MainFiguresID, tables.HeadlineID, tables.HintsID}
	if got := sectionOrder(doc, want...); !slices.Equal(got, want) {
		t.Errorf("got the sections %q, want %q", got, want)
	}
	const basis = "Response p99 is the time within which 99 % of the requests were answered. 10 runs of each, 95 % confidence."
	if glossary := doc.Section(tables.HintsID).Lead; !strings.HasPrefix(glossary[0].Text, basis) {
		t.Errorf("got %+v, want %q first", glossary, basis)
	}
	alone, err := compare.Compare([]compare.Side{contender("only", 5, 1)}, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if figures := comparisonPage(comparisonHeadline(alone), nil, Options{}).Section(tables.MainFiguresID); figures.Pictures != nil || figures.Tiles == nil {
		t.Errorf("a single side needs tiles, not bars: %+v", figures)
	}
}

func TestSideBars(t *testing.T) {
	c := &compare.Comparison{Primary: "p99", Sides: []compare.Summary{
		{Name: "a", Figures: []compare.Figure{{Metric: "p99", Unit: gate.Micros, Center: 500, Interval: &gate.Interval{Low: 400, High: 600}}}},
		{Name: "b", Figures: []compare.Figure{{Metric: "p99", Unit: gate.Micros, Center: 1000, Interval: &gate.Interval{Low: 900, High: 9000}}}},
		{Name: "c"},
	}, Against: []compare.Pair{
		{Changes: []compare.Change{{Metric: "p99", Primary: true, Ratio: 2, Outcome: compare.Worse}}},
		{Changes: []compare.Change{{Metric: "p99", Primary: true, Outcome: compare.NotMeasured}}},
	}}
	h := comparisonHeadline(c)
	chart := rowBars(h.heads, h.figures("p99"))[0].Image.(plot.Bars)
	want := []plot.Bar{
		{Name: "a", Text: "500 µs", Value: 500, Low: 400, High: 600},
		{Name: "b", Text: "1.00 ms", Value: 1000, Low: 900, High: 9000, Remark: human.Line{Text: "+100 % worse", Tone: human.Bad}},
		{Name: "c", Text: human.None},
	}
	if !slices.Equal(chart.Bars, want) {
		t.Errorf("got  %+v\nwant %+v", chart.Bars, want)
	}
	if rowBars(h.heads, h.figures("pause")) != nil {
		t.Error("got bars for a metric that was not measured")
	}
}

// TestOverviewLinks checks that the overview links to the warnings.
func TestOverviewLinks(t *testing.T) {
	var out bytes.Buffer
	if err := Comparison(&out, output.HTML, comparisons()["errors"], Options{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{` first.</a>`, `class="whisker"`, "What was compared"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the page does not contain %s", want)
		}
	}
}
