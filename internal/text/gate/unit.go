package gate

import (
	"cmp"
	"math"
	"strings"
	"time"

	"slotbench/internal/base/size"
	"slotbench/internal/base/typed"
	"slotbench/internal/text/human"
)

// Unit is the unit of a metric's values.
type Unit string

// The units.
const (
	PerSecond Unit = "op/s"
	Micros    Unit = "µs"
	Millis    Unit = "ms"
	Seconds   Unit = "s"
	Days      Unit = "days"
	CPUMicros Unit = "CPU µs/op"
	Bytes     Unit = "B"
	Share     Unit = "share" // 0 … 1
	Count     Unit = "count"
	Ratio     Unit = "ratio"

	BytesPerSecond     Unit = "B/s"
	IterationCPUMicros Unit = "CPU µs/iteration"
)

// IsCPUTime reports whether the unit is the CPU time for some amount of work.
func (u Unit) IsCPUTime() bool { return u == CPUMicros || u == IterationCPUMicros }

// units says how the values of each unit are written and read.
var units = map[Unit]struct {
	example  string
	format   func(float64) string
	tick     time.Duration      // of a time, which takes every unit of time
	suffixes map[string]float64 // of other units, with their factors
	optional []string           // endings that add nothing
}{
	PerSecond: {example: "20000 or 20k", format: human.Rate, suffixes: multiples, optional: []string{"ops/s", "op/s", "/s"}},
	Micros:    {example: "2ms or 500us", format: human.Micros, tick: time.Microsecond},
	Millis:    {example: "50ms", format: human.Millis, tick: time.Millisecond},
	Seconds:   {example: "2s", format: human.Seconds, tick: time.Second},
	Days:      {example: "30d or '2 weeks'", format: daysText, tick: typed.Day},
	CPUMicros: {example: "20us", format: cpuText, tick: time.Microsecond, optional: []string{"/op"}},
	Bytes:     {example: "500MB or 120B", format: human.Bytes[float64]},
	Share:     {example: "0.1%", format: human.Percent, suffixes: map[string]float64{"": 1, "%": 0.01}},
	Count:     {example: "1 or 10k", format: countText, suffixes: multiples},
	Ratio:     {example: "1.2", format: human.Ratio, suffixes: map[string]float64{"": 1, "x": 1, "×": 1}},

	BytesPerSecond:     {example: "50MB/s", format: dataRateText, optional: []string{"/s"}},
	IterationCPUMicros: {example: "200us", format: human.Micros, tick: time.Microsecond, optional: []string{"/it"}},
}

var multiples = map[string]float64{"": 1, "k": 1e3, "M": 1e6}

func daysText(days float64) string  { return human.Seconds(days * typed.Day.Seconds()) }
func cpuText(micros float64) string { return human.Micros(micros) + "/op" }

// dataRateText keeps to MB/s, in which the products publish their migrations, unless that would be less than 1.
func dataRateText(bytesPerSec float64) string {
	if kB := bytesPerSec / 1e3; kB > 0 && math.Round(kB) < 1e3 {
		return human.MeanCount(kB) + " kB/s"
	}
	return human.Significant(bytesPerSec/1e6, 3) + " MB/s"
}

func countText(n float64) string {
	if n != math.Trunc(n) || n > size.MaxWhole {
		return human.Number(n)
	}
	return human.Count(int64(n))
}

// Format returns a value with its unit.
func Format(x float64, unit Unit) string {
	if u, known := units[unit]; known {
		return u.format(x)
	}
	return human.Number(x)
}

// convert returns a number with a suffix, such as 2 and "ms", in a unit. A time may
// continue with further terms, as in 1m30s.
func convert(n float64, suffix string, unit Unit) (value float64, known bool) {
	u := units[unit]
	for _, ending := range u.optional {
		suffix = strings.TrimSpace(strings.TrimSuffix(suffix, ending))
	}
	factor, known := u.suffixes[suffix]
	switch {
	case suffix == "" && n == 0:
		return 0, true
	case unit == Bytes, unit == BytesPerSecond:
		factor, known = size.Unit(suffix)
	case u.tick > 0 && suffix != "":
		rest, _ := typed.Duration("0" + suffix)
		oneAndRest, ok := typed.Duration("1" + suffix)
		return (n*float64(oneAndRest-rest) + float64(rest)) / float64(u.tick), ok
	}
	return n * factor, known
}

var unitNames = map[Unit]string{
	PerSecond: "ops_per_s", Micros: "us", CPUMicros: "us", IterationCPUMicros: "us", Bytes: "bytes", BytesPerSecond: "bytes_per_s",
}

// UnitName returns a unit as the names of columns spell it.
func UnitName(unit Unit) string { return cmp.Or(unitNames[unit], string(unit)) }
