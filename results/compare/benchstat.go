package compare

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strings"
	"unicode"

	"slotbench/internal/text/gate"
	"slotbench/results/assess"
)

// benchUnits maps our units to those of the Go benchmark format. benchstat
// prints ns as sec.
var benchUnits = map[gate.Unit]struct {
	name   string
	factor float64
}{
	gate.PerSecond: {"op/s", 1},
	gate.Micros:    {"ns/op", 1e3},
	gate.CPUMicros: {"cpu-ns/op", 1e3},
	gate.Seconds:   {"ns/op", 1e9},
	gate.Millis:    {"ns/op", 1e6},
	gate.Bytes:     {"B", 1},

	gate.IterationCPUMicros: {"cpu-ns/op", 1e3}, // the Go format calls each repetition of a benchmark an op
}

// Benchstat writes the runs in the Go benchmark format, with one line for each
// metric and run. "benchstat -col side FILE" shows the sides as columns.
func (c *Comparison) Benchstat(w io.Writer) error {
	var out bytes.Buffer
	out.WriteString("Unit op/s better=higher\nUnit cpu-ns/op better=lower\nUnit B better=lower\n")
	if len(c.Tests) == 0 {
		c.writeBenchmarks(&out)
	}
	for _, test := range c.Tests {
		test.writeBenchmarks(&out)
	}
	_, err := w.Write(out.Bytes())
	return err
}

func (c *Comparison) writeBenchmarks(out io.Writer) {
	for _, s := range c.Sides {
		// Write the side's other properties as comments: benchstat
		// would make a separate table for each value of any additional key.
		fmt.Fprintf(out, "\n# %s: %s\nside: %s\n", benchValue(s.Target), benchValue(s.Product), benchValue(s.Name))
		for _, run := range s.runs {
			refused := run.Record.Verdict.NoClaim
			if refused != "" {
				fmt.Fprintf(out, "# %s: no throughput, %s\n", benchValue(run.Path), benchValue(refused))
			}
			for _, m := range assess.Metrics {
				if refused != "" && m.Name == "throughput" {
					continue
				}
				value, ok := m.Value(run.Record)
				unit, known := benchUnits[m.Unit]
				if !ok || (m.Unlisted && m.Name != c.Primary) || ((!known || m.Hidden) && !m.IsAppended()) {
					continue
				}
				fmt.Fprintf(out, "Benchmark%s/%s %d %s %s\n", benchName(c.benchmark(run)), benchName(m.Title),
					max(1, run.Record.Totals.Succeeded), benchNumber(value*cmp.Or(unit.factor, 1)), cmp.Or(unit.name, string(m.Unit)))
			}
		}
	}
}

// benchmark returns the name of a run's workload, followed by that of its test if that says more.
func (c *Comparison) benchmark(run Run) string {
	if strings.HasSuffix(strings.ToLower(run.Record.Name), strings.ToLower(c.Test)) {
		return run.Record.Name
	}
	return run.Record.Name + "," + strings.ReplaceAll(c.Test, " ", "_") // benchstat takes a final -16 for a number of CPUs
}

func benchNumber(x float64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.4f", x), "0"), ".")
}

// benchName returns name in the form that Go requires for a part of a
// benchmark's name: without spaces, and beginning with an upper-case letter.
func benchName(name string) string {
	var b strings.Builder
	for i, r := range strings.TrimSpace(name) {
		switch {
		case r == '/' || unicode.IsSpace(r) || !unicode.IsPrint(r):
			b.WriteByte('-')
		case i == 0:
			b.WriteRune(unicode.ToUpper(r))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// benchValue returns the value of a configuration line without line breaks.
func benchValue(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, text)
}
