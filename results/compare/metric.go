package compare

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Unit is the unit of a metric's values.
type Unit string

// The units.
const (
	PerSecond Unit = "op/s"
	Micros    Unit = "µs"
	Seconds   Unit = "s"
	Millis    Unit = "ms"
	CPUMicros Unit = "CPU µs/op"
	Bytes     Unit = "B"
	Share     Unit = "share" // 0 … 1
)

// Metric is one figure of a run.
type Metric struct {
	Name   string // the name in gates
	Title  string // in reports
	Unit   Unit
	Higher bool // higher is better; otherwise lower is
	// value returns the metric of a run; ok is false if the run has none.
	value    func(*results.Record) (float64, bool)
	gateOnly bool // only gates use the metric, because it does not compare the speed of systems
	// shows reports whether the metric is of interest for a run. The metric
	// is shown if it is of interest for any run. Nil means that it is of
	// interest for every run that has a value.
	shows func(*results.Record) bool
	// queues is true for a time that includes the wait in the load's own queue.
	queues bool
	// whyNone says why a run has no value. It is nil if the record does not tell.
	whyNone func(*results.Record) string
	// responseQuantile selects the metric's quantile from a latency. It is nil
	// unless the metric is a quantile of the response time.
	responseQuantile func(results.Latency) float64
}

// Value returns the metric's value in a run, and whether the run has one.
func (m *Metric) Value(rec *results.Record) (float64, bool) { return m.value(rec) }

// explained adds to a text the reason why the run has no value, if it is known.
func (m *Metric) explained(text string, rec *results.Record) string {
	if m.whyNone == nil || m.whyNone(rec) == "" {
		return text
	}
	return text + ": " + m.whyNone(rec)
}

// Metrics holds all known metrics, in the order in which they are shown.
var Metrics = buildMetrics()

// quantiles holds the quantiles of a latency that are compared.
var quantiles = []struct {
	name  string
	share float64
	of    func(results.Latency) float64
}{
	{"p50", 0.5, func(l results.Latency) float64 { return l.P50 }},
	{"p90", 0.9, func(l results.Latency) float64 { return l.P90 }},
	{"p99", 0.99, func(l results.Latency) float64 { return l.P99 }},
	{"p99.9", 0.999, func(l results.Latency) float64 { return l.P999 }},
}

func buildMetrics() []*Metric {
	all := []*Metric{{Name: "throughput", Title: "throughput", Unit: PerSecond, Higher: true, value: throughput}}
	for _, q := range quantiles {
		all = append(all, &Metric{
			Name: q.name, Title: "response " + q.name, Unit: Micros, responseQuantile: q.of, queues: true,
			value: func(r *results.Record) (float64, bool) { return q.of(r.Totals.Response), r.Totals.Response.Count > 0 },
		})
	}
	for _, q := range quantiles {
		all = append(all, &Metric{
			Name: "service." + q.name, Title: "service " + q.name, Unit: Micros,
			value: func(r *results.Record) (float64, bool) { return q.of(r.Totals.Service), r.Totals.Service.Count > 0 },
		})
	}
	for _, q := range quantiles {
		all = append(all, &Metric{
			Name: "undisturbed." + q.name, Title: "undisturbed " + q.name, Unit: Micros, queues: true,
			value: func(r *results.Record) (float64, bool) { return undisturbed(r, q.of) },
			shows: func(r *results.Record) bool {
				return q.name == "p99" && r.Turns != nil && r.Undisturbed != nil && r.Disturber() != ""
			},
			whyNone: (*results.Record).WhyNoUndisturbed,
		})
	}
	for _, q := range quantiles {
		all = append(all, &Metric{
			Name: "delivery." + q.name, Title: "delivery " + q.name, Unit: Micros,
			value: func(r *results.Record) (float64, bool) { return delivery(r, q.of) },
		})
	}
	return append(all,
		&Metric{Name: "cpu", Title: "server CPU", Unit: CPUMicros, value: serverCPU},
		&Metric{Name: "memory", Title: "server memory", Unit: Bytes, value: memory},
		&Metric{Name: "memory.key", Title: "memory per key", Unit: Bytes, value: memoryPerKey},
		&Metric{Name: "capacity", Title: "probed capacity", Unit: PerSecond, Higher: true, value: capacity},
		&Metric{Name: "hits", Title: "hit ratio", Unit: Share, Higher: true, value: hits,
			shows: func(r *results.Record) bool { ratio, ok := hits(r); return ok && ratio < 1 }},
		&Metric{Name: "migration", Title: "migration", Unit: Seconds, value: migration},
		&Metric{Name: "pause", Title: "pause", Unit: Millis, value: pause},
		&Metric{Name: "errors", Title: "errors", Unit: Share, value: failures, gateOnly: true},
		&Metric{Name: "lost", Title: "messages lost", Unit: Share, value: undelivered, gateOnly: true},
	)
}

// MetricNamed finds a metric by the name that gates use. It also accepts
// response.p99 for p99, and p999 for p99.9.
func MetricNamed(name string) (*Metric, error) {
	plain := strings.TrimPrefix(strings.ToLower(name), "response.")
	plain = strings.Replace(plain, "p999", "p99.9", 1)
	i := slices.IndexFunc(Metrics, func(m *Metric) bool { return m.Name == plain })
	if i < 0 {
		names := lists.Map(Metrics, func(m *Metric) string { return m.Name })
		return nil, fmt.Errorf("metric %q: want one of %s", name, strings.Join(names, ", "))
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

// undelivered returns the share of expected deliveries that never happened. It
// reports false if that is unknown for any group of receivers.
func undelivered(r *results.Record) (float64, bool) {
	var lost, expected int64
	for _, d := range r.Deliveries {
		if d.Lost == nil {
			return 0, false
		}
		lost, expected = lost+*d.Lost, expected+d.Expected
	}
	if expected == 0 {
		return 0, false
	}
	return float64(lost) / float64(expected), true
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
	if sum.Keys <= 0 || sum.Bytes <= 0 {
		return 0, false
	}
	return float64(sum.Bytes) / float64(sum.Keys), true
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

// migration returns the total duration of a run's migrations.
func migration(r *results.Record) (float64, bool) {
	var seconds float64
	for _, m := range r.Migrations {
		if m.Error != "" {
			return 0, false
		}
		seconds += m.Seconds
	}
	return seconds, len(r.Migrations) > 0
}

// pause returns the longest pause of a run.
func pause(r *results.Record) (longestMillis float64, ok bool) {
	for _, m := range r.Migrations {
		if m.PauseMillis != nil {
			longestMillis, ok = max(longestMillis, *m.PauseMillis), true
		}
	}
	return longestMillis, ok
}

func failures(r *results.Record) (float64, bool) {
	if r.Totals.Requests == 0 {
		return 0, false
	}
	return float64(r.Totals.Errors) / float64(r.Totals.Requests), true
}
