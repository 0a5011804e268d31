package truth

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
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
)

// printResult prints a draw with a row for each figure.
func printResult(table *trial.Table, r result) {
	printWrapped(table, "", r.name()+": "+r.situation.String())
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
		table.Row("  %s\t%s\t%s\t%s\t%s\t%s", name, show(name, truth), value, off, interval, r.outcomeOf(name))
	}
	if said := cmp.Or(r.doubt, r.warning); said != "" {
		printWrapped(table, indent, "loadgen says: "+said)
	}
	if r.outcome() != right && r.proxyLate > 0 {
		printWrapped(table, indent, fmt.Sprintf("the proxy itself was %v late (p99)", r.proxyLate.Round(100*time.Microsecond)))
	}
}

// printTable prints all draws and the sums by instrument, and returns an error for
// each instrument that fails.
func printTable(all []result) (failed error) {
	var total tally
	table := trial.NewTable("  figure\ttruth\tloadgen\toff\tits interval\toutcome")
	sums := map[string]tally{}
	for _, r := range all {
		printResult(table, r)
		sum := sums[r.instrument]
		sum[r.outcome()]++
		sums[r.instrument] = sum
		total[r.outcome()]++
	}
	table.Row("")
	table.Print()
	table = trial.NewTable("\tdraws\tright\tdoubted\twrong")
	defer table.Print()
	sums["all"] = total
	for _, name := range slices.Concat(instruments, []string{"all"}) {
		if t, found := sums[name]; found {
			table.Row("%s\t%d\t%d\t%d\t%d", name, t.draws(), t[right], t[doubted], t[wrong])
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
func printWrapped(table *trial.Table, margin, text string) {
	table.Cells(margin + strings.Join(human.Wrap(text, tableWidth-2*len(indent)), "\n"+indent+indent))
}
