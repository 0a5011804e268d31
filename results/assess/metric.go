package assess

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// Metric is one figure of a run.
type Metric struct {
	Name   string // the name in gates
	Title  string // in reports
	Unit   gate.Unit
	Higher bool // higher is better; otherwise lower is
	// Help says in a few words what the metric is. The quantiles of one time
	// share it.
	Help string
	// Meaning is a sentence that explains a title which only experts know, or "".
	Meaning string
	// value returns the metric of a run; ok is false if the run has none.
	value func(*results.Record) (float64, bool)
	// harm is not nil for a metric that counts errors or losses.
	harm     func(*results.Record) harm
	Hidden   bool     // tables of several runs have no row for the metric
	Longest  bool     // the metric is a worst case, so every run must keep a limit
	Synonyms []string // as in gate.Metric
	// shows reports whether the metric is of interest for a run. The metric
	// is shown if it is of interest for any run. Nil means that it is of
	// interest for every run that has a value.
	shows func(*results.Record) bool
	// ofMover is true if the value depends on how loadgen itself moves slots.
	ofMover bool
	// outdated is not nil for a skew. It says why an older version got a run's value wrong, or returns "".
	outdated func(*results.Record) string
	// queues is true for a time that includes the wait in the load's own queue.
	queues bool
	// whyNone says why a run has no value. It is nil if the record does not tell.
	whyNone func(*results.Record) string
	// latency returns the times of requests from which quantile selects the metric, in a
	// run that has a value. histogram returns them whole. Both are nil for other metrics.
	latency   func(*results.Record) results.Latency
	histogram func(*results.Record) string
	quantile  *quantile // also of the response times during events
	during    bool
	outside   bool
	redirects bool
	// follows names the metric whose caveats this one shares: the whole of which it is a part, or
	// the time by which it divides an amount.
	follows string
}

// Value returns the metric's value in a run, and whether the run has one.
func (m *Metric) Value(rec *results.Record) (float64, bool) { return m.sourceIn(rec).value(rec) }

// sourceIn returns the metric that stands for m in a run: the peak for a throughput that loadgen chose.
func (m *Metric) sourceIn(rec *results.Record) *Metric {
	if m.Name == "throughput" && RateIsChosen(rec) && rec.Probe != nil {
		return Named("capacity")
	}
	return m
}

// MethodsDiffer says why the metric of two runs does not compare because loadgen's own method
// has changed between them, or returns "".
func (m *Metric) MethodsDiffer(a, b *results.Record) string {
	if x, y := mover(a), mover(b); m.ofMover && x != "" && y != "" && x != y {
		return fmt.Sprintf("different versions of loadgen's slot mover (%s and %s)", x, y)
	}
	if m.during && migrated(a) && migrated(b) && (a.Outside == nil) != (b.Outside == nil) {
		return "different versions of loadgen, the older of which counted requests from before the first slot opened"
	}
	if (m.during || m.outside || m.redirects) && (redirectsOutdated(a, b) || redirectsOutdated(b, a)) {
		return "different versions of loadgen, the older of which did not count all redirects of a move with it"
	}
	if m.follows == "migration" && measuredBytes(a) != measuredBytes(b) {
		return "different versions of loadgen, the older of which took memory for the moved bytes"
	}
	if m.outdated != nil {
		return m.skewsDiffer(a, b)
	}
	return ""
}

// CountsHarm reports whether the metric counts errors or losses.
func (m *Metric) CountsHarm() bool { return m.harm != nil }

// Timed reports whether the metric is read from a clock.
func (m *Metric) Timed() bool {
	return slices.Contains([]gate.Unit{gate.PerSecond, gate.Micros, gate.Millis, gate.Seconds, gate.BytesPerSecond}, m.Unit)
}

// Percentile returns the share of the requests up to the metric, which is 0 for a mean, and a
// function that returns their histogram. That is nil unless the metric is a latency of all requests.
func (m *Metric) Percentile() (share float64, histogram func(*results.Record) string) {
	if m.histogram == nil {
		return 0, nil
	}
	return m.quantile.share, m.histogram
}

// measuredRates holds the metrics that are the rate of the measurement, unless the peak stands for them.
var measuredRates = []string{"throughput", "achieved-rate"}

func (m *Metric) isMeasuredRate() bool { return slices.Contains(measuredRates, m.Name) }

// isDelayable reports whether a wait for a CPU changes the metric. A rate that was reached holds.
func (m *Metric) isDelayable(rec *results.Record) bool {
	return m.Timed() && (!m.isMeasuredRate() || rec.Pacing == nil || FellBehind(rec))
}

// withoutNoise reports whether the metric leaves out the moments with noise.
func (m *Metric) withoutNoise() bool { return strings.HasPrefix(m.Name, "undisturbed.") }

// because returns a Metric.whyNone for a metric that is missing for only one reason.
func because(why string) func(*results.Record) string {
	return func(*results.Record) string { return why }
}

// Explained adds to a text the reason why the run has no value, if it is known.
func (m *Metric) Explained(text string, rec *results.Record) string {
	if m.whyNone == nil || m.whyNone(rec) == "" {
		return text
	}
	return text + ": " + m.whyNone(rec)
}

// Metrics holds all known metrics, in the order in which they are shown.
var Metrics = buildMetrics()

// buildMetrics returns the table of metrics. Comparisons, gates, their help and
// the pages of several runs all read it, so a new metric is one row here.
func buildMetrics() []*Metric {
	return slices.Concat(
		[]*Metric{{Name: "throughput", Title: "throughput", Unit: gate.PerSecond, Higher: true, Help: "the peak, or what --rate achieved (ops/s)", value: achievedRate,
			Synonyms: []string{"ops", "qps", "rps", "rate"}}},
		perQuantile("", "response", "response time", "requests were answered", func(m *Metric, q quantile) {
			m.queues = true
			m.latency = func(r *results.Record) results.Latency { return r.Totals.Response }
			m.histogram = func(r *results.Record) string { return r.Totals.ResponseHDR }
			m.value = func(r *results.Record) (float64, bool) { return q.of(r.Totals.Response), r.Totals.Response.Count > 0 }
		}),
		perQuantile("service.", "service", "service time", "requests were answered", func(m *Metric, q quantile) {
			m.latency = func(r *results.Record) results.Latency { return r.Totals.Service }
			m.histogram = func(r *results.Record) string { return r.Totals.ServiceHDR }
			m.value = func(r *results.Record) (float64, bool) { return q.of(r.Totals.Service), r.Totals.Service.Count > 0 }
		}),
		perQuantile("undisturbed.", "undisturbed", "response time while nothing else took this machine's CPUs",
			"requests were answered while nothing else took this machine's CPUs", func(m *Metric, q quantile) {
				m.queues = true
				m.whyNone = (*results.Record).WhyNoUndisturbed
				m.latency = func(r *results.Record) results.Latency { return r.Undisturbed.Response }
				m.histogram = func(r *results.Record) string { return r.Undisturbed.ResponseHDR }
				m.value = func(r *results.Record) (float64, bool) { return quietLatency(r, q.of) }
				m.shows = func(r *results.Record) bool {
					return q.name == "p99" && r.Turns != nil && r.Undisturbed != nil && r.Disturber() != ""
				}
			}),
		perQuantile("delivery.", "delivery", "time until a receiver had read a message (the slowest group)",
			"messages were delivered", func(m *Metric, q quantile) {
				m.value = func(r *results.Record) (float64, bool) { return delivery(r, q.of) }
			}),
		[]*Metric{
			{Name: "cpu", Title: "server CPU", Unit: gate.CPUMicros, Help: "CPU time of the servers per operation", value: serverCPU,
				Meaning: "Server CPU is the CPU time that the servers take for an operation."},
			cpusUsed(), throughputPerCPU(),
			{Name: "memory", Title: "server memory", Unit: gate.Bytes, Help: "resident memory of all servers", value: memory},
			{Name: "memory.key", Title: "memory per key", Unit: gate.Bytes, Help: "memory gained per key gained", value: memoryPerKey},
			{Name: "capacity", Title: "peak throughput", Unit: gate.PerSecond, Higher: true, Help: "peak throughput, from the search for it", value: capacity,
				Synonyms: []string{"peak", "peak-throughput"}},
			{Name: "achieved-rate", Title: "achieved rate", Unit: gate.PerSecond, Higher: true, Help: "ops/s while latency was measured",
				value: achievedRate, Hidden: true},
			{Name: "hits", Title: "hit ratio", Unit: gate.Share, Higher: true, Help: "share of the reads that found their key", value: hits,
				shows: func(r *results.Record) bool { ratio, ok := hits(r); return ok && ratio < 1 }},
			{Name: "migration", Title: "migration", Unit: gate.Seconds, Help: "time of all migrations together", value: migration, ofMover: true},
			dataRate(),
			{Name: "pause", Title: "pause", Unit: gate.Millis, Help: "longest pause of a migrating slot, or else of any event", value: pause, ofMover: true,
				shows: func(r *results.Record) bool { return len(r.Migrations) > 0 }},
			counting(failures, Metric{Name: "errors", Title: "errors", Unit: gate.Share, Help: "requests that failed",
				Synonyms: []string{"failed", "failures", "error-rate"}}),
			counting(undelivered, Metric{Name: "lost", Title: "messages lost", Unit: gate.Share, Help: "messages that were lost",
				whyNone: because("no receiver counted its messages; for keys, use lost-writes")}),
			counting(lostWrites, Metric{Name: "lost-writes", Title: "lost writes", Unit: gate.Count, Help: "keys that lost an acknowledged write",
				whyNone: because("no key was read back"), Synonyms: []string{"lost-keys", "data-loss", "rpo"}}),
			counting(duplicatedKeys, Metric{Name: "duplicated-keys", Title: "duplicated keys", Unit: gate.Count,
				Help: "keys on two primaries after a migration", Synonyms: []string{"duplicated", "doubled"}}),
			{Name: "downtime", Title: "downtime", Unit: gate.Seconds, Help: "longest time without service for a slot", value: downtime,
				Hidden: true, Longest: true, whyNone: because("no node was away under load"),
				Synonyms: []string{"unavailable", "outage", "failover", "recovery", "rto"}},
			outsideThroughput(), duringThroughput(),
			outside("p50"), outside("p99"), during("p50"), during("p99"), during("max"),
			skew("skew", "slot skew", "operations", blendedOps, func(s *results.Skew) *results.NodeSkew { return &s.Ops }),
			skew("skew.keys", "slot skew of keys", "keys", blendedKeys, func(s *results.Skew) *results.NodeSkew { return &s.Keys }),
			skewAfter(), threadSkew(),
			{Name: "requests", Title: "requests", Unit: gate.Count, Higher: true, Help: "requests in the measurement", Hidden: true,
				value: func(r *results.Record) (float64, bool) { return float64(r.Totals.Requests), true }},
		},
		redirectMetrics(),
	)
}

// quantile is a quantile of a latency that is compared.
type quantile struct {
	name  string
	share float64 // 0 for the mean
	words string  // for the share; "": tables have no row for the quantile
	of    func(results.Latency) float64
}

var quantiles = []quantile{
	{"p50", 0.5, "half", func(l results.Latency) float64 { return l.P50 }},
	{"p90", 0.9, "90 %", func(l results.Latency) float64 { return l.P90 }},
	{"p95", 0.95, "", func(l results.Latency) float64 { return l.P95 }},
	{"p99", 0.99, "99 %", func(l results.Latency) float64 { return l.P99 }},
	{"p99.9", 0.999, "99.9 %", func(l results.Latency) float64 { return l.P999 }},
	{"p99.99", 0.9999, "", func(l results.Latency) float64 { return l.P9999 }},
	{"max", 1, "", func(l results.Latency) float64 { return l.Max }},
	{"mean", 0, "", func(l results.Latency) float64 { return l.Mean }},
}

// perQuantile returns a metric for each quantile of a time. ends says what has
// happened when the time is over, and complete adds how the metric is read.
func perQuantile(prefix, title, help, ends string, complete func(*Metric, quantile)) []*Metric {
	return lists.Map(quantiles, func(q quantile) *Metric {
		m := &Metric{Name: prefix + q.name, Title: title + " " + q.name, Unit: gate.Micros, Help: help, Hidden: q.words == "", Longest: q.share == 1}
		if !m.Hidden {
			m.Meaning = fmt.Sprintf("%s is the time within which %s of the %s.", strings.ToUpper(m.Title[:1])+m.Title[1:], q.words, ends)
		}
		complete(m, q)
		if m.latency != nil {
			m.quantile = &q
		}
		return m
	})
}

// ShownFor reports whether a table of these runs has a row for the metric.
func (m *Metric) ShownFor(records []*results.Record) bool {
	return !m.Hidden && slices.ContainsFunc(records, func(rec *results.Record) bool {
		_, has := m.value(rec)
		return has && (m.shows == nil || m.shows(rec))
	})
}

// Named returns the metric with exactly this name, which must exist.
func Named(name string) *Metric {
	return Metrics[slices.IndexFunc(Metrics, func(m *Metric) bool { return m.Name == name })]
}
