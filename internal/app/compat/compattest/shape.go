// Package compattest compares what loadgen writes for a command line of memtier_benchmark
// or redis-benchmark with what the original writes. It draws such lines, and reduces an
// output to its shape: all that stays the same from one run to the next.
package compattest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// masks holds the replacements that make a shape, in order. Whole numbers stay unless a
// rule names them, since most repeat an option or count what the line has asked for.
var masks = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`(?m)^.*\r`), ""}, // progress that a terminal overwrites
	{regexp.MustCompile(`": +`), `": `},
	{regexp.MustCompile(`HIST[\w+/=]+`), "HISTOGRAM"},
	{regexp.MustCompile(`\b[0-9a-f]{40} \S+`), "NODE"}, // the originals list them in any order
	{regexp.MustCompile(`(?m)^(#\[(StartTime|Buckets)|(\t+,?"(Count|Bytes .X|Accumulated Latency|\w+ time|Total duration)")).*`), "$1"},
	{regexp.MustCompile(`\d+( requests completed)|(cumulative count |Total count += +|  threads: )\d+`), "$2#$1"},
	{regexp.MustCompile(`(?m)^ +[\d.]+ +[\d.]+ +\d+ +(inf|[\d.]+)$`), "PERCENTILE"},
	{regexp.MustCompile(`(?m)^[ \d]{4}\.\d{3},\d+\.\d{3}$`), "   0.000,0.000"}, // keeps its width above 100 ms
	{regexp.MustCompile(`Total count += +`), "Total count = "},
}

var (
	// fraction matches a measured number, but not the name of a percentile or an address.
	fraction = regexp.MustCompile(`( *)(p?)([\d.]+\.\d+)`)
	// csvRow matches a line of --client-stats that has only numbers.
	csvRow = regexp.MustCompile(`(?m)^\d[\d#.,]*$`)
	whole  = regexp.MustCompile(`\d+`)
	// second matches an entry of a "Time-Serie", and point one of a distribution in JSON.
	second = regexp.MustCompile(`(?m)^\t{4},?"\d+":\{\n((?:\t{5}.*\n)+)`)
	point  = regexp.MustCompile(`(?m)(^\t{3},\{\n(?:\t{4}.*\n)+)+`)
)

// Shape returns the lines of an output with its measured numbers masked. A mask keeps the
// number of decimals, and the column in which an aligned number ends. Of equal lines in a
// row, as in a distribution, only one stays.
func Shape(output string) []string {
	for _, m := range masks {
		output = m.pattern.ReplaceAllString(output, m.with)
	}
	output = fraction.ReplaceAllStringFunc(output, maskFraction)
	output = csvRow.ReplaceAllStringFunc(output, func(row string) string { return whole.ReplaceAllString(row, "#") })
	output = point.ReplaceAllString(output, "$1")
	output = second.ReplaceAllStringFunc(output, func(entry string) string {
		if !strings.Contains(entry, "Latency") {
			return "" // whether a command has a request in the last second is chance
		}
		return strings.Join(strings.Fields(second.FindStringSubmatch(entry)[1]), " ") + "\n"
	})
	return slices.Compact(strings.Split(output, "\n"))
}

func maskFraction(text string) string {
	parts := fraction.FindStringSubmatch(text)
	spaces, number := parts[1], parts[3]
	if parts[2] != "" || strings.Count(number, ".") > 1 {
		return text
	}
	mask := "#." + strings.Repeat("#", len(number)-strings.Index(number, ".")-1)
	if len(spaces) > 1 {
		return fmt.Sprintf("%*s", len(text), mask)
	}
	return spaces + mask
}

// Difference describes the first line in which the shapes of two outputs differ. It
// returns "" if they are the same.
func Difference(original, ours string) string {
	const end = "(the end)"
	want, got := append(Shape(original), end), append(Shape(ours), end)
	for i := range min(len(want), len(got)) {
		if want[i] != got[i] {
			return fmt.Sprintf("after %q, the original has %q, and loadgen %q", want[max(0, i-1)], want[i], got[i])
		}
	}
	return ""
}
