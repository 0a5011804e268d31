package report

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// recorded returns the result of a recorder after a synthetic load. All tests
// share the result and must not change it.
var recorded = sync.OnceValue(func() results.Result {
	r := results.NewRecorder(results.RecorderOptions{Ops: []string{"GET", "SET"}, Nodes: 3, Interval: 100e6})
	random := rand.New(rand.NewPCG(1, 2))
	const requests, every = 30_000, 100_000
	for i := range int64(requests) {
		due, s := i*every, slot.Slot(min(slot.DefaultCount-1, slot.Count(random.ExpFloat64()*2000)))
		r.Record(0, &request.Request{
			Op: request.Op(i % 2), Slot: s, Frame: make([]byte, 40), Due: due,
			Outcome: request.Outcome{Ready: due + 5000, Written: due + 9000, Done: due + int64(150e3*math.Exp(random.NormFloat64()/2)), Node: int16(s) / 5462, BytesIn: 20},
		})
	}
	return r.Result(request.Tally{End: requests * every}, 1e9/every)
})

// measured returns a record with all the figures that a recorder adds:
// histograms, intervals and slots.
func measured() *results.Record {
	rec, got := full(), recorded()
	redirects := rec.Totals.Redirects
	rec.Totals, rec.Operations, rec.Intervals, rec.BySlot = got.Totals, slices.Clone(got.Operations), got.Intervals, got.BySlot
	rec.Totals.Redirects = redirects
	rec.Skew.Slots, rec.Skew.SlotsUsed, rec.Skew.HottestSlot = got.Slots, got.SlotsUsed, got.HottestSlots
	for i := range rec.Nodes {
		rec.Nodes[i].Service, rec.Nodes[i].ServiceHDR = got.Nodes[i].Service, got.Nodes[i].ServiceHDR
		rec.Nodes[i].Response, rec.Nodes[i].ResponseHDR = got.Nodes[i].Response, got.Nodes[i].ResponseHDR
	}
	rec.Nodes[0].RangesStart, rec.Nodes[0].Ranges = []results.SlotRange{{0, 5460}}, []results.SlotRange{{0, 5360}}
	rec.Nodes[1].RangesStart, rec.Nodes[1].Ranges = []results.SlotRange{{5461, 10922}}, []results.SlotRange{{5361, 10922}}
	rec.Nodes[2].RangesStart, rec.Nodes[2].Ranges = []results.SlotRange{{10923, 16383}}, []results.SlotRange{{10923, 16383}}
	rec.Events = []results.Event{{AtSeconds: 1.5, Seconds: 0.4, Name: "migration", Detail: "100 slots"}}
	rec.Config.Workload = map[string]any{"name": "mixed"}
	rec.Certificate, rec.Calibration = certified(), calibrated()
	return rec
}

func pageOf(t *testing.T, records ...*results.Record) string {
	t.Helper()
	var out bytes.Buffer
	if err := WriteRuns(&out, "html", records, nil, Options{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// outside matches references to other files and sites.
var outside = regexp.MustCompile(`(?i)(src|href|action)\s*=\s*"?([^#"\s][^"\s>]*)|url\(|@import|https?://`)

// TestPageLoadsNoFiles checks that the page refers to no other file.
func TestPageLoadsNoFiles(t *testing.T) {
	for _, page := range []string{pageOf(t, measured()), pageOf(t, measured(), full(), interrupted()), pageOf(t, nothing())} {
		page = strings.ReplaceAll(page, `xmlns="http://www.w3.org/2000/svg"`, "")
		page = strings.ReplaceAll(page, `const svgns = "http://www.w3.org/2000/svg"`, "")
		page = strings.ReplaceAll(page, `href="data:,"`, "")
		if found := outside.FindString(page); found != "" {
			t.Errorf("the page refers to %s", found)
		}
	}
}

// TestPageEscapesText checks that text from files and servers is escaped.
func TestPageEscapesText(t *testing.T) {
	const bad = `</script></title><img src=x onerror=alert(1)>"'&`
	rec := measured()
	rec.Name, rec.Target.Version, rec.Verdict.Reasons = bad, bad, []string{bad}
	rec.Partial, rec.Command, rec.Config.Target = bad, []string{bad}, bad
	rec.Operations[0].Name, rec.Nodes[0].Addr, rec.Events[0].Detail = bad, bad, bad
	rec.Skew.HottestTags[0].Tag, rec.Notices[0].Text = bad, bad
	rec.Config.Workload = map[string]any{bad: bad}
	rec.Target.Settings = map[string]string{bad: bad}
	page := pageOf(t, rec, rec)
	if strings.Contains(page, "<img") || strings.Count(page, "</script>") != strings.Count(page, "<script") {
		t.Error("the page contains unescaped text from the record")
	}
	files, err := Files(rec, bad)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if strings.HasSuffix(f.Name, ".svg") && bytes.Contains(f.Content, []byte("<img")) {
			t.Errorf("%s contains unescaped text from the record", f.Name)
		}
	}
}

func TestPageContent(t *testing.T) {
	page := pageOf(t, measured())
	for _, want := range []string{
		"Verdict: VALID", "Latency by percentile", "Throughput over time", "Latency over time", "Latency by operation",
		"Service time by node", "migration at 1.50 s for 400 ms (100 slots)", "Requests by slot", "Configuration and environment", "Migration", "Slot skew",
		`class="owner moved"`, "half of the peak",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page does not contain %s", want)
		}
	}
	for _, data := range regexp.MustCompile(`(?s)<script type="application/json">(.*?)</script>`).FindAllStringSubmatch(page, -1) {
		if !json.Valid([]byte(data[1])) {
			t.Errorf("embedded data is not valid JSON: %.200s", data[1])
		}
	}
	several := pageOf(t, measured(), interrupted())
	if strings.Count(several, `class="chapter">slotbench reference 0.1`) != 2 || !strings.Contains(several, "All metrics") {
		t.Error("the page does not show the two runs side by side")
	}
	if err := WriteRuns(io.Discard, "html", nil, nil, Options{}); err == nil {
		t.Error("HTML succeeded without any record; want an error")
	}
}

func TestFiles(t *testing.T) {
	files, err := Files(measured(), "run.json")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
		if strings.HasSuffix(f.Name, ".svg") {
			wellFormed(t, f)
		}
	}
	want := []string{"report.html", "latency.svg", "throughput.svg", "quantiles.svg", "operations.svg", "operations-time.svg", "nodes-response.svg", "nodes.svg", "slots.svg", "certificate.svg", "mean.svg", "calibration.svg", "report.md",
		"report.csv", "report-summary.csv", "memtier.json", "redis-benchmark.csv", "response.hgrm", "service.hgrm", "response.hlog"}
	if !slices.Equal(names, want) {
		t.Errorf("unexpected list of files: %q", names)
	}
	markdown := string(files[slices.Index(names, FileMarkdown)].Content)
	for _, name := range names {
		if strings.HasSuffix(name, ".svg") && !strings.Contains(markdown, "]("+name+")") {
			t.Errorf("the Markdown does not show %s", name)
		}
	}
	if files, err := Files(nothing(), ""); err != nil || len(files) < 3 {
		t.Errorf("nearly empty record: got %d files, error %v; want at least 3 files", len(files), err)
	}
}

func wellFormed(t *testing.T, f File) {
	t.Helper()
	decoder := xml.NewDecoder(bytes.NewReader(f.Content))
	for {
		if _, err := decoder.Token(); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Errorf("%s: %v", f.Name, err)
			return
		}
	}
}

func TestExchangeFormats(t *testing.T) {
	rec := measured()
	written := func(format string) *bytes.Buffer {
		var out bytes.Buffer
		if err := Write(&out, format, rec, Options{}); err != nil {
			t.Fatal(err)
		}
		return &out
	}
	rows, err := csv.NewReader(written(FormatRedis)).ReadAll()
	if err != nil || len(rows) != 3 || rows[0][4] != "p50_latency_ms" || rows[1][0] != "GET" {
		t.Errorf("redis-benchmark CSV: error %v, rows %q; want a header and 2 rows, GET first", err, rows)
	}
	hgrm := written(FormatHGRM).String()
	if !strings.Contains(hgrm, "Percentile") || !strings.Contains(hgrm, "#[Mean") || !strings.Contains(hgrm, "inf") {
		t.Errorf("hgrm output lacks Percentile, #[Mean or inf: %s", hgrm)
	}
	reader := hdrhistogram.NewHistogramLogReader(written(FormatHDRLog))
	var all int64
	for i := 0; ; i++ {
		h, err := reader.NextIntervalHistogram()
		if err != nil {
			t.Fatal(err)
		}
		if h == nil {
			break
		}
		all += h.TotalCount()
		if want := int64(math.Round(rec.Intervals[i].AtSeconds * 1e3)); h.StartTimeMs()-measurementStart(rec).UnixMilli()/1000*1000 != want && h.StartTimeMs() != want {
			t.Errorf("interval %d begins at %d ms, want %d", i, h.StartTimeMs(), want)
		}
	}
	if all != rec.Totals.Response.Count {
		t.Errorf("the log contains %d samples, want %d", all, rec.Totals.Response.Count)
	}
}

// FuzzFiles checks that a damaged record leads to a report with less content,
// but never to a panic.
func FuzzFiles(f *testing.F) {
	small := measured() // the fuzzer needs a short input
	small.Skew.Slots, small.BySlot = small.Skew.Slots[:16], &results.BySlot{Keys: []int64{1, 0, 5}, P99US: []float64{1, 2.5}}
	small.Intervals = small.Intervals[:3]
	for _, rec := range []*results.Record{small, nothing()} {
		text, err := results.Marshal(rec)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add([]byte(`{"schema":1,"skew":{"slots":[1,-2]},"by_slot":{"keys":[1]},"nodes":[{"slot_ranges":[[5,-3],[-9,99999999]]},{}],"intervals":[{"seconds":-1},{"at_seconds":1e300}]}`))
	f.Fuzz(func(_ *testing.T, text []byte) {
		rec, err := results.Unmarshal(text)
		if err != nil {
			return
		}
		_, _ = Files(rec, "run.json")
		_ = WriteRuns(io.Discard, "html", []*results.Record{rec, rec}, nil, Options{})
	})
}

// TestComparisonPage checks that the page of a comparison has the table, the
// intervals as pictures, and the latencies of the sides.
func TestComparisonPage(t *testing.T) {
	base := measured()
	var sides []compare.Side
	for i, name := range []string{"before", "after <b>"} {
		side := compare.Side{Name: name}
		for run := range 6 {
			rec := *base
			rec.Started = base.Started.Add(time.Duration(10*i+run) * time.Minute)
			rec.Totals.OpsPerSec *= 1 + float64(i)/4 + float64(run)/100
			rec.Totals.Response.P99 *= 1 - float64(i)/4 + float64(run)/100
			side.Runs = append(side.Runs, compare.Run{Path: fmt.Sprint(name, run), Record: &rec})
		}
		sides = append(sides, side)
	}
	c, err := compare.Compare(sides, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := ComparisonOutput(c, sides, "").Write(&out, output.HTML, human.Style{}); err != nil {
		t.Fatal(err)
	}
	page := out.String()
	for _, want := range []string{"after &lt;b&gt; vs before", `class="span good"`, "Latency of the systems", "throughput"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page does not contain %s", want)
		}
	}
	if strings.Contains(page, "<b>") {
		t.Error("the page contains a side's name unescaped")
	}
	if err := Comparison(io.Discard, output.HTML, c, Options{}); err != nil {
		t.Error(err)
	}
}

// TestOutageIsDrawn checks that the time series charts show an outage and the
// stages of its failover.
func TestOutageIsDrawn(t *testing.T) {
	var labels []string
	for _, mark := range marks(outage()) {
		labels = append(labels, mark.Note)
	}
	all := strings.Join(labels, "\n")
	for _, want := range []string{"requests failed from 2.36 s to 6.20 s; slots were unavailable for 3.84 s", "declared 127.0.0.1:7001 failed, at 5.10 s", "127.0.0.1:7006 took over, at 6.18 s", "was back, at 9.80 s"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is not drawn: %s", want, all)
		}
	}
}

func TestTimelineStandsUnderTheMainFigures(t *testing.T) {
	rec := measured()
	rec.Events = outage().Events
	page := pageOf(t, rec)
	at := strings.Index(page, `id="d-throughput"`)
	if at < 0 || !strings.Contains(page[:at], `class="tiles"`) || strings.Count(page, `id="d-throughput"`) != 1 {
		t.Fatal("the throughput over time must stand below the main figures, and only there")
	}
	picture, _, _ := strings.Cut(page[at:], "</figure>")
	if name := ">" + rec.Events[0].Name + "</text>"; strings.Count(picture, name) != 2 {
		t.Errorf("want %s in the wide and in the narrow picture", name)
	}
}

func TestPageOfManyRunsDrawsAll(t *testing.T) {
	var records []*results.Record
	for range maxLines + 3 {
		records = append(records, measured())
	}
	_, picture, _ := strings.Cut(pageOf(t, records...), `id="d-compare"`)
	picture, _, _ = strings.Cut(picture, `class="narrow"`)
	if got := strings.Count(picture, `" data-line="`); got != 2*len(records) {
		t.Errorf("%d buttons and lines for %d runs", got, len(records))
	}
}
