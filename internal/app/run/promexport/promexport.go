// Package promexport serves the state of a run to Prometheus while the run lasts.
package promexport

import (
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/base/exporter"
	"slotbench/results"
)

// Server serves the current results of a run to Prometheus.
type Server struct {
	server *exporter.Server

	mu     sync.Mutex
	state  engine.State
	phases []phaseCount // in the order in which the phases began
}

// phaseCount counts the requests that ended in one phase.
type phaseCount struct {
	phase            string
	requests, errors int64
}

// The metrics follow the conventions of Prometheus: base units, and counter
// names that end in _total.
var (
	phaseDesc = prometheus.NewDesc("loadgen_phase",
		"1 for the phase that the run is in, 0 for earlier ones.", []string{"phase"}, nil)
	shareDesc = prometheus.NewDesc("loadgen_phase_progress_ratio",
		"How much of the phase is over, 0 to 1; absent where that is unknown.", nil, nil)
	requestsDesc = prometheus.NewDesc("loadgen_requests_total",
		"Finished requests, successful or not, by phase.", []string{"phase"}, nil)
	errorsDesc = prometheus.NewDesc("loadgen_request_errors_total",
		"Requests that ended in an error or without an answer, by phase.", []string{"phase"}, nil)
	offeredDesc = prometheus.NewDesc("loadgen_offered_requests_per_second",
		"The rate of the open loop; absent in a closed loop.", nil, nil)
	responseDesc = prometheus.NewDesc("loadgen_response_duration_seconds",
		"Response time in the measurement, from the scheduled send time; covers completed intervals only.", nil, nil)
	recentDesc = prometheus.NewDesc("loadgen_interval_response_duration_seconds",
		"Response time in the last completed interval.", []string{"quantile"}, nil)
	lagDesc = prometheus.NewDesc("loadgen_pacing_lag_seconds",
		"How far the load generator lagged behind its schedule in the measurement so far.", []string{"quantile"}, nil)
	verdictDesc = prometheus.NewDesc("loadgen_verdict",
		"1 for the verdict that the measurement would get if it went on in the same way.", []string{"status"}, nil)
)

// Serve starts the server at once, so that an unusable address is
// reported before the run begins.
func Serve(address string, info map[string]string) (m *Server, err error) {
	m = &Server{}
	run := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "loadgen_run_info", Help: "Always 1; the labels describe the run.", ConstLabels: info,
	})
	run.Set(1)
	if m.server, err = exporter.Serve(address, "loadgen", m, run); err != nil {
		return nil, app.Usagef("--metrics %s: %w", address, err)
	}
	return m, nil
}

// Addr returns the address at which the metrics are served.
func (m *Server) Addr() string { return m.server.Addr }

// Close stops the server, and waits until it has stopped.
func (m *Server) Close() error { return m.server.Close() }

// Show updates the metrics from the state of a run.
func (m *Server) Show(s engine.State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s.Commands == nil { // the counters of the measurement stay after it
		s.Commands = m.state.Commands
		s.Iterations = m.state.Iterations
	}
	m.state = s
	i := slices.IndexFunc(m.phases, func(p phaseCount) bool { return p.phase == s.Phase })
	if i < 0 {
		m.phases = append(m.phases, phaseCount{phase: s.Phase})
		i = len(m.phases) - 1
	}
	p := &m.phases[i] // a counter must never decrease
	p.requests = max(p.requests, s.Requests)
	p.errors = max(p.errors, s.Errors)
}

// Describe implements prometheus.Collector.
func (m *Server) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		phaseDesc, shareDesc, requestsDesc, errorsDesc, offeredDesc, responseDesc, recentDesc, lagDesc, verdictDesc,
	} {
		out <- d
	}
	commandSeries.describe(out)
	iterationSeries.describe(out)
}

// Collect implements prometheus.Collector.
func (m *Server) Collect(out chan<- prometheus.Metric) {
	m.mu.Lock()
	s, phases := m.state, slices.Clone(m.phases)
	m.mu.Unlock()
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	// Only a summary and an untyped metric may have the label "quantile". A summary would
	// need a count and a sum, which are not known.
	quantile := func(d *prometheus.Desc, v float64, label string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.UntypedValue, v, label)
	}
	for _, p := range phases {
		out <- prometheus.MustNewConstMetric(requestsDesc, prometheus.CounterValue, float64(p.requests), p.phase)
		out <- prometheus.MustNewConstMetric(errorsDesc, prometheus.CounterValue, float64(p.errors), p.phase)
		current := 0.0
		if p.phase == s.Phase {
			current = 1
		}
		gauge(phaseDesc, current, p.phase)
	}
	if s.Phase != "" && s.Share >= 0 {
		gauge(shareDesc, s.Share)
	}
	if s.OfferedPerSec > 0 {
		gauge(offeredDesc, s.OfferedPerSec)
	}
	if s.P99US > 0 {
		quantile(recentDesc, s.P50US/1e6, "0.5")
		quantile(recentDesc, s.P99US/1e6, "0.99")
	}
	if s.LagP99US > 0 {
		quantile(lagDesc, s.LagP99US/1e6, "0.99")
	}
	if status := s.InterimVerdict(); status != "" {
		gauge(verdictDesc, 1, status)
	}
	if s.Response != nil {
		out <- histogram(responseDesc, s.Response)
	}
	commandSeries.collect(out, s.Commands)
	iterationSeries.collect(out, s.Iterations)
}

func histogram(d *prometheus.Desc, times *results.LiveResponse, labels ...string) prometheus.Metric {
	buckets := make(map[float64]uint64, len(times.Below))
	for i, n := range times.Below {
		buckets[results.LiveBounds[i]] = n
	}
	return prometheus.MustNewConstHistogram(d, times.Count, times.SumSeconds, buckets, labels...)
}
