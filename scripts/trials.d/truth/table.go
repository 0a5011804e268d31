package truth

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/text/human"
)

// result is a situation that was measured.
type result struct {
	*situation
	reading
	proxyLate time.Duration // p99
}

// The layout of the table.
const (
	tableWidth = 80
	indent     = "  "
	rowFormat  = indent + "%-15s %9s %9s %8s  %-21s %s\n"
)

// printResult prints a draw with a row for each figure.
func printResult(w io.Writer, r result) {
	printWrapped(w, "", r.name()+": "+r.situation.String())
	for _, name := range slices.Sorted(maps.Keys(r.truth)) {
		truth := r.truth[name]
		value, off, interval := "none", "", ""
		if s, found := r.stated[name]; found {
			value = show(name, s.value)
			if truth > 0 {
				off = fmt.Sprintf("%+.1f %%", 100*(s.value/truth-1))
			}
			if s.low < s.high {
				interval = show(name, s.low) + " … " + show(name, s.high)
			}
		}
		fmt.Fprintf(w, rowFormat, name, show(name, truth), value, off, interval, r.outcomeOf(name))
	}
	if said := cmp.Or(r.doubt, r.warning); said != "" {
		printWrapped(w, indent, "loadgen says: "+said)
	}
	if r.outcome() != right && r.proxyLate > 0 {
		printWrapped(w, indent, fmt.Sprintf("the proxy itself was %v late (p99)", r.proxyLate.Round(100*time.Microsecond)))
	}
}

// printTable prints all draws and the sums by instrument, and returns an error for
// each instrument that fails.
func printTable(w io.Writer, all []result) (failed error) {
	var total tally
	fmt.Fprintf(w, rowFormat, "figure", "truth", "loadgen", "off", "its interval", "outcome")
	sums := map[string]tally{}
	for _, r := range all {
		printResult(w, r)
		sum := sums[r.instrument]
		sum[r.outcome()]++
		sums[r.instrument] = sum
		total[r.outcome()]++
	}
	const sumFormat = "%-10s %7v %7v %7v %7v\n"
	fmt.Fprintf(w, "\n"+sumFormat, "", "draws", "right", "doubted", "wrong")
	sums["all"] = total
	for _, name := range slices.Concat(instruments, []string{"all"}) {
		if t, found := sums[name]; found {
			fmt.Fprintf(w, sumFormat, name, t.draws(), t[right], t[doubted], t[wrong])
		}
		if err := sums[name].check(); err != nil && name != "all" {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", name, err))
		}
	}
	return failed
}

// show returns a figure with its unit.
func show(name string, value float64) string {
	switch {
	case strings.HasPrefix(name, ofRatio):
		return fmt.Sprintf("%.3f", value)
	case strings.HasSuffix(name, throughput), name == capacity:
		return fmt.Sprintf("%.0f/s", value)
	case name == errorsNamed, name == clientsNamed, name == gateHolds:
		return [...]string{"no", "yes"}[int(value)]
	case strings.HasSuffix(name, hitRatio):
		return fmt.Sprintf("%.1f %%", 100*value)
	}
	return human.Micros(value / microsecond)
}

// printWrapped prints a text in lines that fit the table.
func printWrapped(w io.Writer, margin, text string) {
	line := margin
	for word := range strings.FieldsSeq(text) {
		if len(line)+len(word) > tableWidth {
			fmt.Fprintln(w, strings.TrimRight(line, " "))
			line = indent + indent
		}
		line += word + " "
	}
	fmt.Fprintln(w, strings.TrimRight(line, " "))
}
