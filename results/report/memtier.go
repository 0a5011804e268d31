package report

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"

	"slotbench/results"
)

// MemtierOptions holds those options of memtier_benchmark that change its output.
type MemtierOptions struct {
	Percentiles   []float64 // --print-percentiles
	AllRuns       bool      // --print-all-runs
	Commands      bool      // --command, with which its tables have no hits and misses
	HideHistogram bool      // --hide-histogram
	// ByLine gives each operation its own row, as --command-stats-breakdown line does.
	// Otherwise operations named like "GET 1" and "GET 2" share the row of their command.
	ByLine bool
	// Configuration is the object "configuration" of the JSON. With it, the JSON has
	// exactly the fields of memtier_benchmark. Without it, the JSON has what the record
	// knows, its verdict, and all percentiles that scripts usually request.
	Configuration []MemtierField
	Settings      map[string]any // further fields of "configuration"
}

// exact reports whether the output is that of a command line of memtier_benchmark.
func (o *MemtierOptions) exact() bool { return o.Configuration != nil }

// memtierPercentiles holds the percentiles that memtier_benchmark prints by
// default, and those that scripts usually request.
var memtierPercentiles = []float64{50, 90, 95, 99, 99.9, 99.99}

// jsonPercentiles returns the percentiles of the JSON. Unlike those of the table, they are sorted.
func (o *MemtierOptions) jsonPercentiles() []float64 {
	all := slices.Clone(o.Percentiles)
	if !o.exact() {
		all = append(all, memtierPercentiles...)
	}
	slices.Sort(all)
	return all
}

// memtierKB is the number of bytes in what memtier_benchmark calls a KB.
const memtierKB = 1024

// Memtier writes the record in the format of memtier_benchmark 2 with
// --json-out-file. The latencies are response times. The record does not count
// hits per operation, so they appear only in "Totals" and in "Gets".
func Memtier(w io.Writer, rec *results.Record) error {
	if rec.Unfinished {
		return errNoOperations
	}
	return MemtierRuns(w, []*results.Record{rec}, MemtierOptions{})
}

// MemtierRuns is Memtier for one or more runs of the same load.
func MemtierRuns(w io.Writer, runs []*results.Record, o MemtierOptions) error {
	configuration := jsonObject(slices.Clone(o.Configuration))
	if !o.exact() {
		configuration = recordedConfiguration(runs)
	}
	for _, name := range slices.Sorted(maps.Keys(o.Settings)) {
		configuration.set(name, o.Settings[name])
	}
	information := runInformation(runs[0].Config, !o.exact())
	information.add("Format version", 2)
	doc := jsonObject{{"configuration", configuration}, {"run information", information}}
	for _, section := range memtierSections(runs, &o) {
		doc.add(section.title, sectionJSON(section, &o))
	}
	var out bytes.Buffer
	if err := layOut(&out, doc, 0); err != nil {
		return fmt.Errorf("memtier JSON: %w", err)
	}
	out.WriteByte('\n')
	_, err := out.WriteTo(w)
	return err
}

// MemtierTable writes runs as the text with which memtier_benchmark ends: its tables,
// and the distributions of latency. The latencies are response times, in milliseconds.
func MemtierTable(w io.Writer, runs []*results.Record, o MemtierOptions) error {
	var out bytes.Buffer
	for _, field := range runInformation(runs[0].Config, false) {
		fmt.Fprintf(&out, "%-9v %s\n", field.Value, field.Name)
	}
	for _, section := range memtierSections(runs, &o) {
		writeMemtierTable(&out, section, &o)
		if !o.HideHistogram {
			writeMemtierDistributions(&out, section, &o)
		}
	}
	_, err := out.WriteTo(w)
	return err
}
