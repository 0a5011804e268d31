package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// memtierSection is a block of memtier_benchmark's output, for one run or for the sum of
// several. Its text and its JSON both come from here.
type memtierSection struct {
	title       string
	rows        []*memtierRow
	totals      *memtierRow
	begin       time.Time
	seconds     float64 // until the last reply
	rateSeconds float64 // the time by which counts are divided
	cluster     bool
	interrupted bool
}

// memtierRow holds the successful requests of one command, or of all.
type memtierRow struct {
	command           string // "" for the totals
	count             int64
	hits, misses      int64
	bytesIn, bytesOut int64
	dropped           int64              // connections
	redirects         *results.Redirects // nil: unknown
	serie             timeSerie          // nil: not recorded
	samples
}

// samples holds response times.
type samples struct {
	latency   results.Latency         // only count, mean and ends
	histogram *hdrhistogram.Histogram // nanoseconds; nil: no sample
}

// add adds other samples. It changes neither histogram, since others may share them.
func (s *samples) add(from samples) {
	switch {
	case from.histogram == nil || from.latency.Count == 0:
	case s.histogram == nil:
		*s = from
	default:
		sum, l := &s.latency, from.latency
		sum.Count += l.Count
		sum.Mean += (l.Mean - sum.Mean) * float64(l.Count) / float64(sum.Count)
		sum.Min = min(sum.Min, l.Min)
		sum.Max = max(sum.Max, l.Max)
		s.histogram = hdrhistogram.Import(s.histogram.Export())
		s.histogram.Merge(from.histogram)
	}
}

// quantileMillis returns a percentile, or 0 if there is no sample.
func (s *samples) quantileMillis(percent float64) float64 {
	if s.histogram == nil {
		return 0
	}
	return min(max(float64(s.histogram.ValueAtPercentile(percent))/1e3, s.latency.Min), s.latency.Max) / 1e3
}

// memtierCommands holds the rows that memtier_benchmark always has without --command.
var memtierCommands = []string{"SET", "GET", "WAIT"}

func (r *memtierRow) name() string {
	if r.command == "" {
		return "Totals"
	}
	return rowName(r.command)
}

// rowName returns a command's name as memtier_benchmark writes it.
func rowName(command string) string {
	_, first := utf8.DecodeRuneInString(command)
	return strings.ToUpper(command[:first]) + strings.ToLower(command[first:]) + "s"
}

// lineNumber matches the end of an operation's name that tells lines of one command apart.
var lineNumber = regexp.MustCompile(` \d+$`)

// commandOf returns the name under which memtier_benchmark lists an operation.
func commandOf(op *results.Operation, o *MemtierOptions) string {
	name := cmp.Or(human.Clean(op.Name), "?")
	if o.Commands {
		name = lineNumber.ReplaceAllString(name, "")
	}
	return strings.ToUpper(name)
}

// add adds the requests of another row, except for its series.
func (r *memtierRow) add(from *memtierRow) {
	r.count += from.count
	r.hits += from.hits
	r.misses += from.misses
	r.bytesIn += from.bytesIn
	r.bytesOut += from.bytesOut
	r.dropped += from.dropped
	r.samples.add(from.samples)
	if r.redirects == nil || from.redirects == nil {
		r.redirects = nil
		return
	}
	r.redirects = &results.Redirects{Moved: r.redirects.Moved + from.redirects.Moved, Ask: r.redirects.Ask + from.redirects.Ask}
}

func (s *memtierSection) perSecond(n int64) float64 {
	if s.rateSeconds <= 0 {
		return 0
	}
	return float64(n) / s.rateSeconds
}

// memtierSections returns the blocks for one run, or for the runs of --run-count.
func memtierSections(runs []*results.Record, o *MemtierOptions) (all []*memtierSection) {
	each := lists.Map(runs, func(rec *results.Record) *memtierSection { return sectionOf(rec, o) })
	add := func(s *memtierSection, format string, args ...any) {
		titled := *s
		titled.title = fmt.Sprintf(format, args...)
		all = append(all, &titled)
	}
	if len(runs) == 1 {
		add(each[0], "ALL STATS")
		return all
	}
	for i, s := range each {
		if o.AllRuns {
			add(s, "RUN #%d RESULTS", i+1)
		}
	}
	slower := func(a, b *memtierSection) int {
		return cmp.Compare(a.perSecond(a.totals.count), b.perSecond(b.totals.count))
	}
	add(slices.MaxFunc(each, slower), "BEST RUN RESULTS")
	add(slices.MinFunc(each, slower), "WORST RUN RESULTS")
	add(pooled(each), "AGGREGATED AVERAGE RESULTS (%d runs)", len(runs))
	return all
}

// sectionOf returns the block of one run.
func sectionOf(rec *results.Record, o *MemtierOptions) *memtierSection {
	t := &rec.Totals
	s := &memtierSection{
		begin: measurementStart(rec), seconds: t.Seconds, rateSeconds: t.RateSeconds(),
		cluster: rec.Target.Mode == "cluster", interrupted: rec.Partial != "",
	}
	switch {
	case o.exact(): // the original divides by the duration that it prints
		s.rateSeconds = t.Seconds
	case t.OpsPerSec > 0: // it may have been corrected for time slices
		s.rateSeconds = float64(t.Succeeded) / t.OpsPerSec
	}
	s.totals = &memtierRow{
		count: t.Succeeded, hits: t.Hits, misses: t.Misses, bytesIn: t.BytesIn, bytesOut: t.BytesOut,
		dropped:   *cmp.Or(rec.Client.Dropped, &t.Unknown), // not every driver counts connections
		redirects: t.Redirects, serie: timeSerie{}, samples: samples{t.Response, histogram(t.ResponseHDR)},
	}
	for _, interval := range rec.Intervals {
		s.totals.serie.add(interval)
	}
	newRow := func(command string) *memtierRow {
		return &memtierRow{command: command, redirects: &results.Redirects{}, serie: timeSerie{}}
	}
	if !o.Commands && onlyGetsRead(rec) {
		s.rows = lists.Map(memtierCommands, newRow)
	}
	for i := range rec.Operations {
		op := &rec.Operations[i]
		command := commandOf(op, o)
		at := slices.IndexFunc(s.rows, func(r *memtierRow) bool { return r.command == command })
		if at < 0 || (o.Commands && o.ByLine) {
			at = len(s.rows)
			s.rows = append(s.rows, newRow(command))
		}
		s.rows[at].add(rowOf(rec, op))
		if row := s.rows[at]; row.serie != nil && !row.serie.addOperation(op.Intervals, rec.Intervals) {
			row.serie = nil
		}
	}
	return s
}

// rowOf returns the row of an operation, without its series.
func rowOf(rec *results.Record, op *results.Operation) *memtierRow {
	t := &rec.Totals
	r := &memtierRow{
		count: op.Requests - op.Errors, misses: op.Misses, bytesIn: op.BytesIn, bytesOut: op.BytesOut,
		redirects: op.Redirects, samples: samples{op.Response, histogram(op.ResponseHDR)},
	}
	counted := slices.ContainsFunc(rec.Operations, func(op results.Operation) bool { return op.Redirects != nil })
	if r.redirects == nil && t.Redirects != nil && (counted || t.Redirects.Requests == 0) {
		r.redirects = &results.Redirects{}
	}
	if op.Name == "GET" { // the record does not say whether other commands are reads
		r.hits = r.count - op.Misses
		if t.Hits+t.Misses > r.count && onlyGetsRead(rec) { // these are MGETs, whose keys the totals count
			r.hits = t.Hits
			r.misses = t.Misses
		}
	}
	return r
}

// onlyGetsRead reports whether a run has only the operations of memtier_benchmark's own.
func onlyGetsRead(rec *results.Record) bool {
	return !slices.ContainsFunc(rec.Operations, func(op results.Operation) bool { return !slices.Contains(memtierCommands, op.Name) })
}

// pooled returns the block for several runs of the same load together. It has no series.
func pooled(runs []*memtierSection) *memtierSection {
	empty := func(r *memtierRow) *memtierRow {
		return &memtierRow{command: r.command, redirects: &results.Redirects{}}
	}
	first := runs[0]
	all := &memtierSection{rows: lists.Map(first.rows, empty), totals: empty(first.totals), begin: first.begin, cluster: first.cluster}
	for _, run := range runs {
		all.interrupted = all.interrupted || run.interrupted
		all.seconds += run.seconds
		all.rateSeconds += run.rateSeconds
		all.totals.add(run.totals)
		for i, row := range run.rows[:min(len(run.rows), len(all.rows))] {
			all.rows[i].add(row)
		}
	}
	return all
}
