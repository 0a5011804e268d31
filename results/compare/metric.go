package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// Unit is the unit of a metric's values.
type Unit = gate.Unit

// The units. Some metrics that only gates use have the units "count" and "ratio".
const (
	PerSecond = gate.PerSecond
	Micros    = gate.Micros
	Seconds   = gate.Seconds
	Millis    = gate.Millis
	CPUMicros = gate.CPUMicros
	Bytes     = gate.Bytes
	Share     = gate.Share // 0 … 1
)

// Metric is one figure of a run.
type Metric struct {
	Name   string // the name in gates
	Title  string // in reports
	Unit   Unit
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
	hidden   bool     // tables of several runs have no row for the metric
	longest  bool     // the metric is a worst case, so every run must keep a limit
	synonyms []string // as in gate.Metric
	// shows reports whether the metric is of interest for a run. The metric
	// is shown if it is of interest for any run. Nil means that it is of
	// interest for every run that has a value.
	shows func(*results.Record) bool
	// queues is true for a time that includes the wait in the load's own queue.
	queues bool
	// whyNone says why a run has no value. It is nil if the record does not tell.
	whyNone func(*results.Record) string
	// whyMore says why the value of a run is only a lower bound, or returns "". It may be
	// nil, and is called only for a run that has a value.
	whyMore func(*results.Record) string
	// latency returns the times of requests from which quantile selects the metric, in a
	// run that has a value. Both are nil for other metrics.
	latency  func(*results.Record) results.Latency
	quantile func(results.Latency) float64
}

// Value returns the metric's value in a run, and whether the run has one.
func (m *Metric) Value(rec *results.Record) (float64, bool) { return m.value(rec) }

func (m *Metric) countsHarm() bool { return m.harm != nil }

// because returns a Metric.whyNone for a metric that is missing for only one reason.
func because(why string) func(*results.Record) string {
	return func(*results.Record) string { return why }
}

// explained adds to a text the reason why the run has no value, if it is known.
func (m *Metric) explained(text string, rec *results.Record) string {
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
		[]*Metric{{Name: "throughput", Title: "throughput", Unit: PerSecond, Higher: true, Help: "successful operations (ops/s)", value: throughput,
			synonyms: []string{"ops", "qps", "rps", "rate"}}},
		perQuantile("", "response", "response time", "requests were answered", func(m *Metric, q quantile) {
			m.queues = true
			m.latency = func(r *results.Record) results.Latency { return r.Totals.Response }
			m.value = func(r *results.Record) (float64, bool) { return q.of(r.Totals.Response), r.Totals.Response.Count > 0 }
		}),
		perQuantile("service.", "service", "service time", "requests were answered", func(m *Metric, q quantile) {
			m.latency = func(r *results.Record) results.Latency { return r.Totals.Service }
			m.value = func(r *results.Record) (float64, bool) { return q.of(r.Totals.Service), r.Totals.Service.Count > 0 }
		}),
		perQuantile("undisturbed.", "undisturbed", "response time while nothing else took this machine's CPUs",
			"requests were answered while nothing else took this machine's CPUs", func(m *Metric, q quantile) {
				m.queues = true
				m.whyNone = (*results.Record).WhyNoUndisturbed
				m.latency = func(r *results.Record) results.Latency { return r.Undisturbed.Response }
				m.value = func(r *results.Record) (float64, bool) { return undisturbed(r, q.of) }
				m.shows = func(r *results.Record) bool {
					return q.name == "p99" && r.Turns != nil && r.Undisturbed != nil && r.Disturber() != ""
				}
			}),
		perQuantile("delivery.", "delivery", "time until a receiver had read a message (the slowest group)",
			"messages were delivered", func(m *Metric, q quantile) {
				m.value = func(r *results.Record) (float64, bool) { return delivery(r, q.of) }
			}),
		[]*Metric{
			{Name: "cpu", Title: "server CPU", Unit: CPUMicros, Help: "CPU time of the servers per operation", value: serverCPU,
				Meaning: "Server CPU is the CPU time that the servers take for an operation."},
			{Name: "memory", Title: "server memory", Unit: Bytes, Help: "resident memory of all servers", value: memory},
			{Name: "memory.key", Title: "memory per key", Unit: Bytes, Help: "memory gained per key gained", value: memoryPerKey},
			{Name: "capacity", Title: "probed capacity", Unit: PerSecond, Higher: true, Help: "peak throughput, from the probe", value: capacity,
				synonyms: []string{"peak", "peak-throughput"}},
			{Name: "hits", Title: "hit ratio", Unit: Share, Higher: true, Help: "share of the reads that found their key", value: hits,
				shows: func(r *results.Record) bool { ratio, ok := hits(r); return ok && ratio < 1 }},
			{Name: "migration", Title: "migration", Unit: Seconds, Help: "time of all migrations together", value: migration,
				whyMore: whyPartlySeen},
			{Name: "pause", Title: "pause", Unit: Millis, Help: "longest pause of a migrating slot, or else of any event", value: pause,
				whyMore: whyLongerPause, shows: func(r *results.Record) bool { return len(r.Migrations) > 0 }},
			counting(failures, Metric{Name: "errors", Title: "errors", Unit: Share, Help: "requests that failed",
				synonyms: []string{"failed", "failures", "error-rate"}}),
			counting(undelivered, Metric{Name: "lost", Title: "messages lost", Unit: Share, Help: "messages that were lost",
				whyNone: because("no receiver counted its messages; for keys, use lost-writes"), whyMore: whyMoreUndelivered}),
			counting(lostWrites, Metric{Name: "lost-writes", Title: "lost writes", Unit: gate.Count, Help: "keys that lost an acknowledged write",
				whyNone: because("no key was read back"), whyMore: whyMoreLost, synonyms: []string{"lost-keys", "data-loss", "rpo"}}),
			counting(duplicatedKeys, Metric{Name: "duplicated-keys", Title: "duplicated keys", Unit: gate.Count,
				Help: "keys on two primaries after a migration", whyMore: whyMoreDuplicated, synonyms: []string{"duplicated", "doubled"}}),
			{Name: "downtime", Title: "downtime", Unit: Seconds, Help: "longest time without service for a slot", value: downtime,
				hidden: true, longest: true, whyNone: because("no node was away under load"), whyMore: whyLongerOutage,
				synonyms: []string{"unavailable", "outage", "failover", "recovery", "rto"}},
			during("p50", func(w *results.Window) *float64 { return w.P50US }),
			during("p99", func(w *results.Window) *float64 { return w.P99US }),
			during("max", func(w *results.Window) *float64 { return w.MaxUS }),
			skew("skew", "operations", func(s *results.Skew) results.NodeSkew { return s.Ops }),
			skew("skew.keys", "keys", func(s *results.Skew) results.NodeSkew { return s.Keys }),
			{Name: "requests", Title: "requests", Unit: gate.Count, Higher: true, Help: "requests in the measurement", hidden: true,
				value: func(r *results.Record) (float64, bool) { return float64(r.Totals.Requests), true }},
		},
	)
}

func skew(name, things string, of func(*results.Skew) results.NodeSkew) *Metric {
	return &Metric{
		Name: name, Title: "skew of " + things, Unit: gate.Ratio, hidden: true, synonyms: []string{"imbalance", "slot-skew"},
		Help:    things + " of the node with the most, over the mean",
		whyNone: because("it needs several nodes with " + things),
		value: func(r *results.Record) (float64, bool) {
			s := of(&r.Skew)
			return s.MaxOverMean, s.Nodes > 1 && s.MaxOverMean > 0
		},
	}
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
		m := &Metric{Name: prefix + q.name, Title: title + " " + q.name, Unit: Micros, Help: help, hidden: q.words == "", longest: q.share == 1}
		if !m.hidden {
			m.Meaning = fmt.Sprintf("%s is the time within which %s of the %s.", strings.ToUpper(m.Title[:1])+m.Title[1:], q.words, ends)
		}
		complete(m, q)
		if m.latency != nil {
			m.quantile = q.of
			m.whyMore = func(r *results.Record) string {
				if m.withoutNoise() { // noise explains no request without a reply
					return cmp.Or(q.whyMore(m.latency(r)), q.whyMore(r.Totals.Response))
				}
				return q.whyMore(m.latency(r))
			}
		}
		return m
	})
}

// ShownFor reports whether a table of these runs has a row for the metric.
func (m *Metric) ShownFor(records []*results.Record) bool {
	return !m.hidden && slices.ContainsFunc(records, func(rec *results.Record) bool {
		_, has := m.value(rec)
		return has && (m.shows == nil || m.shows(rec))
	})
}

// MetricNamed finds a metric by the name that gates use. It also accepts
// response.p99 for p99, and p999 for p99.9.
func MetricNamed(name string) (*Metric, error) {
	i, err := gateMetrics.Index(name)
	if err != nil {
		return nil, err
	}
	return Metrics[i], nil
}

// knownMetric is like MetricNamed, but panics if the name is unknown.
func knownMetric(name string) *Metric {
	m, err := MetricNamed(name)
	if err != nil {
		panic("compare: " + err.Error())
	}
	return m
}

func throughput(r *results.Record) (float64, bool) { return r.Totals.OpsPerSec, r.Totals.Requests > 0 }

// hits returns the share of reads that found their key.
func hits(r *results.Record) (float64, bool) {
	if r.Totals.HitRatio == nil {
		return 0, false
	}
	return *r.Totals.HitRatio, true
}

// undisturbed returns a quantile of the response times of the requests that were
// due while nothing disturbed the load generator's machine.
func undisturbed(r *results.Record, quantile func(results.Latency) float64) (float64, bool) {
	if r.Undisturbed == nil || r.Undisturbed.Response.Count == 0 {
		return 0, false
	}
	return quantile(r.Undisturbed.Response), true
}

// delivery returns a quantile of the delay from when a message was due to when
// it was received, for the slowest group of receivers. ok is false if no group
// has recorded a delay.
func delivery(r *results.Record, quantile func(results.Latency) float64) (longest float64, ok bool) {
	for _, d := range r.Deliveries {
		if d.Response.Count > 0 {
			longest, ok = max(longest, quantile(d.Response)), true
		}
	}
	return longest, ok
}

func capacity(r *results.Record) (float64, bool) {
	if r.Probe == nil {
		return 0, false
	}
	return r.Probe.OpsPerSec, r.Probe.OpsPerSec > 0
}

// serverCPU returns the CPU time of all nodes per operation, if every node
// reports it.
func serverCPU(r *results.Record) (float64, bool) {
	var seconds float64
	for _, node := range r.Nodes {
		if node.CPUSeconds == nil {
			return 0, false
		}
		seconds += *node.CPUSeconds
	}
	if r.Totals.Succeeded == 0 || seconds <= 0 {
		return 0, false
	}
	return seconds * 1e6 / float64(r.Totals.Succeeded), true
}

// memory returns the resident memory of all nodes at the end of the run, if
// every node reports it.
func memory(r *results.Record) (float64, bool) {
	var bytes int64
	for _, node := range r.Nodes {
		if node.RSSBytes == nil || *node.RSSBytes <= 0 {
			return 0, false
		}
		bytes += *node.RSSBytes
	}
	return float64(bytes), bytes > 0
}

// memoryPerKey returns the memory that the nodes gained in a run, divided by the
// keys that they gained. That leaves out the memory of the empty processes.
func memoryPerKey(r *results.Record) (float64, bool) {
	if !knowsGrowth(r) {
		return wholeMemoryPerKey(r)
	}
	var sum results.Growth
	for _, node := range r.Nodes {
		if node.Growth == nil {
			return 0, false
		}
		sum.Keys += node.Growth.Keys
		sum.Bytes += node.Growth.Bytes
	}
	if sum.Keys <= 0 || sum.Bytes <= 0 || drownedInBuffers(r, sum.Bytes) {
		return 0, false
	}
	return float64(sum.Bytes) / float64(sum.Keys), true
}

// drownedInBuffers reports whether over a quarter of the memory that the nodes gained
// may be the buffers of the run's connections. An attached server counts these in
// full, and commands may leave few keys for many clients.
func drownedInBuffers(r *results.Record, gained int64) bool {
	const connectionBytes = 20 << 10 // the least that Redis and Valkey allocate
	if _, commands := r.Config.Workload["commands"]; r.Target.Launched && !commands {
		return false
	}
	return 4*int64(r.Config.Connections*len(r.Nodes))*connectionBytes > gained
}

// knowsGrowth reports whether a record says what its nodes gained. Older records
// do not.
func knowsGrowth(r *results.Record) bool {
	return slices.ContainsFunc(r.Nodes, func(n results.Node) bool { return n.Growth != nil })
}

// wholeMemoryPerKey returns the resident memory divided by the number of keys at
// the end of the run.
func wholeMemoryPerKey(r *results.Record) (float64, bool) {
	bytes, ok := memory(r)
	var keys int64
	for _, node := range r.Nodes {
		if node.Keys < 0 {
			return 0, false
		}
		keys += node.Keys
	}
	if !ok || keys == 0 {
		return 0, false
	}
	return bytes / float64(keys), true
}
