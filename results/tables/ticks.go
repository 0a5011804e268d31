package tables

import (
	"slotbench/internal/text/gate"
	"slotbench/internal/text/plot"
)

// Ticks returns how the values of a unit are written on an axis.
func Ticks(unit gate.Unit) func(float64) string {
	switch unit {
	case gate.Micros, gate.CPUMicros, gate.IterationCPUMicros:
		return plot.Micros
	case gate.Millis:
		return func(ms float64) string { return plot.Micros(ms * 1e3) }
	case gate.Seconds:
		return plot.Seconds
	case gate.Bytes:
		return plot.Bytes
	case gate.BytesPerSecond:
		return func(rate float64) string { return plot.Bytes(rate) + "/s" }
	case gate.Share:
		return plot.Percent
	}
	return plot.Count
}
