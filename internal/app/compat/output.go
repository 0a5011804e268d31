package compat

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/outfile"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/report"
)

// Output says what the original was asked to write.
type Output struct {
	Version bool // only the version
	round   round

	// Of memtier_benchmark.
	File, JSONFile          string
	HDRPrefix, ClientPrefix string
	ShowConfig              bool
	Memtier                 report.MemtierOptions
	Percentiles             []float64 // those that the line names; nil: it has the default
	allKeys                 bool
	uri, protocol           string // for its JSON; uri has no password

	// Of redis-benchmark.
	CSV, Quiet   bool
	threaded     bool
	payloadBytes int
}

// originalVersions holds the first words of each program's --version, for the release
// whose output loadgen has. Frameworks check them for a minimum.
var originalVersions = map[string]string{MemtierProgram: "v=2.3.0", RedisBenchmark: "8.8.0", ValkeyBenchmark: "9.1.0"}

// IsOriginal reports whether loadgen runs the command lines of a program with this name.
func IsOriginal(program string) bool { return originalVersions[program] != "" }

// Version returns the line that --version prints.
func (t *Translation) Version() string {
	return fmt.Sprintf("%s %s (slotbench loadgen %s)", t.Program, originalVersions[t.Program], buildinfo.Version())
}

// HasFiles reports whether the line names files for its results.
func (o *Output) HasFiles() bool {
	return o.File != "" || o.JSONFile != "" || o.HDRPrefix != "" || o.ClientPrefix != ""
}

// Check returns an error if a file of the output cannot be written, or is one of the inputs, so
// that the user learns that before the load. It leaves files as they are.
func (o *Output) Check(inputs []string) error {
	type namedFile struct{ option, path string }
	files := []namedFile{{"--out-file", o.File}, {"--json-out-file", o.JSONFile}}
	if o.HDRPrefix != "" {
		files = append(files, namedFile{"--hdr-file-prefix", o.HDRPrefix + "_FULL_RUN_1.txt"})
	}
	if o.ClientPrefix != "" {
		files = append(files, namedFile{"--client-stats", o.clientFile(1, 0, 0)})
	}
	for _, named := range files {
		path := named.path
		if err := outfile.CheckNotInput(named.option, path, inputs...); err != nil {
			return err
		}
		if info, err := os.Stat(path); path == "" || err == nil && !info.Mode().IsRegular() && !info.IsDir() {
			continue // a pipe would take the closing for the end of its data
		}
		existed := rundir.IsFile(path)
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o666)
		if err == nil {
			err = file.Close()
		}
		if err == nil && !existed {
			err = os.Remove(path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ListsNodes reports whether the output has the settings of each node.
func (t *Translation) ListsNodes() bool {
	return t.Program != MemtierProgram && t.Cluster && !t.Output.CSV && !t.Output.Quiet
}

// WriteTest writes what redis-benchmark prints for the run with an index in Runs. first
// says whether nothing came before.
func (t *Translation) WriteTest(w io.Writer, index int, rec *results.Record, first bool) error {
	o, run := &t.Output, &t.Runs[index]
	rec = o.round.byCommand(rec)
	test := report.BenchmarkTest{Title: human.Clean(run.Title), PayloadBytes: o.payloadBytes, Threaded: o.threaded, Valkey: t.Program == ValkeyBenchmark}
	var text bytes.Buffer // writing to it cannot fail
	if first {
		_ = report.RedisBenchmarkNodes(&text, rec, test)
	}
	totals := &rec.Totals
	switch {
	case o.CSV:
		whole := results.Record{Operations: []results.Operation{{Name: test.Title, OpsPerSec: totals.CompletedPerSec(), Response: totals.Response}}}
		_ = report.RedisBenchmarkOriginalCSV(&text, &whole)
		if !first {
			_, _ = text.ReadString('\n') // the header
		}
	case o.Quiet:
		fmt.Fprintf(&text, "%s: %.2f requests per second, p50=%.3f msec\n", test.Title, totals.CompletedPerSec(), totals.Response.P50/1e3)
	default:
		_ = report.RedisBenchmarkReport(&text, rec, test)
	}
	if run.isTest && index == len(t.Runs)-1 && !o.CSV {
		text.WriteByte('\n')
	}
	_, err := text.WriteTo(w)
	return err
}
