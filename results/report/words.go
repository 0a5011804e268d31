package report

import "slotbench/results"

// The functions in this file let the reports of experiments use the words of a run's.

// SystemName returns the product of a run with its version and its number of nodes.
func SystemName(rec *results.Record) string { return systemName(rec) }

// LatencyText returns one of a latency's percentiles, marked if it is a lower bound.
func LatencyText(l results.Latency, micros float64) string { return latencyText(l, micros) }
