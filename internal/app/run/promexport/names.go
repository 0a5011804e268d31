package promexport

import (
	"strconv"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"slotbench/results"
)

// namedSeries describes the series that each command, or each iteration, has.
type namedSeries struct{ ended, failed, times *prometheus.Desc }

var (
	commandSeries = namedSeries{
		ended: prometheus.NewDesc("loadgen_command_requests_total",
			"Finished requests of the measurement, successful or not; covers completed intervals only.", []string{"command"}, nil),
		failed: prometheus.NewDesc("loadgen_command_errors_total",
			"Requests of the measurement that ended in an error or without an answer.", []string{"command"}, nil),
		times: prometheus.NewDesc("loadgen_command_response_duration_seconds",
			"Response time in the measurement, from the scheduled send time.", []string{"command"}, nil),
	}
	iterationSeries = namedSeries{
		ended: prometheus.NewDesc("loadgen_iterations_total",
			"Finished iterations of the measurement, completed or failed; covers completed intervals only.", []string{"iteration"}, nil),
		failed: prometheus.NewDesc("loadgen_iteration_failures_total",
			"Iterations of the measurement that failed.", []string{"iteration"}, nil),
		times: prometheus.NewDesc("loadgen_iteration_duration_seconds",
			"Time from when the first step of an iteration was due to its last reply.", []string{"iteration"}, nil),
	}
)

func (s namedSeries) describe(out chan<- *prometheus.Desc) {
	out <- s.ended
	out <- s.failed
	out <- s.times
}

func (s namedSeries) collect(out chan<- prometheus.Metric, byName map[string]results.LiveCount) {
	for name, count := range byName {
		if !utf8.ValidString(name) { // Prometheus takes no such label
			name = strconv.Quote(name)
		}
		out <- prometheus.MustNewConstMetric(s.ended, prometheus.CounterValue, float64(count.Ended), name)
		out <- prometheus.MustNewConstMetric(s.failed, prometheus.CounterValue, float64(count.Failed), name)
		out <- histogram(s.times, &count.Times, name)
	}
}
