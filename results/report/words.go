package report

import (
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// The functions in this file let the reports of experiments use the words of a run's.

// SystemName returns the product of a run with its version and its number of nodes.
func SystemName(rec *results.Record) string { return systemName(rec) }

// MetricText returns the value of a metric with its unit.
func MetricText(x float64, unit gate.Unit) string { return gate.Format(x, unit) }

// LatencyText returns one of a latency's percentiles, marked if it is a lower bound.
func LatencyText(l results.Latency, micros float64) string { return latencyText(l, micros) }

// GateLine returns GateText in the tone of the gate's outcome.
func GateLine(g compare.GateResult) Line { return gate.Line(g) }
