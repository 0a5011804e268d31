package balance

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"slotbench/internal/base/exporter"
	"slotbench/internal/redis/slot"
	"slotbench/targets/admin"
)

// Metrics holds the Prometheus metrics of a balancer. It updates them
// from the lines of the audit log.
type Metrics struct {
	server *exporter.Server // nil without --metrics

	readings, failures, slots, bytes, closed prometheus.Counter
	paused                                   prometheus.Counter
	moving, left, lastReading                prometheus.Gauge
	imbalance                                *prometheus.GaugeVec
	latency                                  *prometheus.GaugeVec
}

// NewMetrics creates the metrics, and serves them at address if that is
// not empty. Their names follow the conventions of Prometheus: base units, and
// _total for counters.
func NewMetrics(address string) (m *Metrics, err error) {
	var all []prometheus.Collector
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Name: "analyze_balance_" + name, Help: help})
		all = append(all, c)
		return c
	}
	gauge := func(name, help string) prometheus.Gauge {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: "analyze_balance_" + name, Help: help})
		all = append(all, g)
		return g
	}
	vector := func(name, label, help string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "analyze_balance_" + name, Help: help}, []string{label})
		all = append(all, g)
		return g
	}
	m = &Metrics{
		readings: counter("looks_total", "Number of times that the cluster was read."),
		failures: counter("failures_total", "Readings of the cluster that failed."),
		slots:    counter("moved_slots_total", "Slots that have a new owner."),
		bytes:    counter("moved_bytes_total", "Bytes in those slots."),
		closed:   counter("closed_slots_total", "Slots that earlier runs had left half moved, and that were closed."),
		paused: counter("paused_seconds_total",
			"Time for which limits such as --max-latency stopped the moves, counting only pauses of at least a second."),
		moving:      gauge("moving_slots", "Slots of the step under way; 0 while nothing moves."),
		left:        gauge("left_slots", "Slots of the plan that have not moved."),
		lastReading: gauge("last_look_timestamp_seconds", "Time of the last reading of the cluster."),
		imbalance: vector("max_over_target_ratio", "by",
			"Load of the fullest node over its fair share, at the last reading or after the moves that followed it."),
		latency: vector("probe_duration_seconds", "quantile", "How long small requests took during the last step."),
	}
	if address == "" {
		return m, nil
	}
	if m.server, err = exporter.Serve(address, "analyze balance", all...); err != nil {
		return nil, err
	}
	return m, nil
}

// Addr returns the address at which the metrics are served, or "".
func (m *Metrics) Addr() string {
	if m.server == nil {
		return ""
	}
	return m.server.Addr
}

// Close stops serving the metrics.
func (m *Metrics) Close() error {
	if m.server == nil {
		return nil
	}
	return m.server.Close()
}

// observeLine updates the metrics from a line of the audit log.
func (m *Metrics) observeLine(l *admin.MoveLine) {
	slots := float64(len(slices.Collect(slot.In(l.Slots))))
	switch l.Event {
	case admin.EventMove:
		m.moving.Add(slots)
	case admin.EventMoved:
		m.slots.Add(slots)
		m.bytes.Add(max(0, float64(l.Bytes)))
		m.left.Sub(slots)
	case admin.EventDone:
		m.moving.Set(0)
	case admin.EventClosed:
		m.closed.Add(slots)
	case admin.EventPaused:
		m.paused.Add(l.Seconds)
	}
	if l.Latency != nil && l.Latency.Probes > 0 {
		m.latency.WithLabelValues("0.5").Set(l.Latency.P50Millis / 1e3)
		m.latency.WithLabelValues("0.99").Set(l.Latency.P99Millis / 1e3)
	}
}

// observePlan updates the metrics from a new plan.
func (m *Metrics) observePlan(r *Report) {
	m.left.Set(float64(r.Plan.SlotsMoved))
	if r.WhyNot != "" {
		m.left.Set(0)
	}
	m.setImbalance(r, r.Before.Imbalance)
}

// setImbalance updates the gauges of the imbalance by measure.
func (m *Metrics) setImbalance(r *Report, imbalance map[string]float64) {
	for _, by := range r.BalancedBy {
		m.imbalance.WithLabelValues(by).Set(imbalance[by])
	}
}
