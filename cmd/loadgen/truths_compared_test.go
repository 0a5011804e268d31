package main

import (
	"context"
	"testing"
	"time"

	"slotbench/internal/app/run/system"
)

func init() { truths = append(truths, comparedTruths...) }

// bothLine measures sysA and one more system side by side.
const bothLine = "run --duration 2s --warmup 200ms" + fewKeys + sysA + " "

// comparedTruths holds the rows of the table that are about the connections and the rate of compared systems.
var comparedTruths = []truth{
	{"ten times slower", systems{sysA: {limit(1000)}, sysB: {limit(100)}}, []reading{
		{line: runLine + "--vs " + sysB + " --runs 5 --gate throughput>-10%", exit: exitGate,
			want:  "peak_ops_per_s=1000|100 throughput_ops_per_s=40..60 limited_by=server gate_outcome=|broken",
			gates: "-92% < throughput < -88%"},
		{line: runLine + "--vs " + sysA + " --runs 5 --gate throughput>-10%",
			want: "peak_ops_per_s=1000 gate_outcome=|held"},
		{line: runLine + "--vs " + sysB + " --runs 5 --turns 500ms --gate throughput>-10% --cannot-tell-exit 4", exit: 4}, // slices have no peak
	}},
	{"slower but nearer", systems{sysA: {limit(2000), distance(85 * ms)}, sysB: {limit(750), distance(5 * ms)}}, []reading{
		{line: versusLine,
			want:  "throughput_ops_per_s=1980..2020|745..755 outcome=|worse connections=800 limited_by=server bounds=",
			gates: "-66% < throughput < -59%"},
		{line: versusLine + "-c 50",
			want: "throughput_ops_per_s=560..610|750 outcome=|better connections=50 limited_by=connections|server bounds="},
		{line: sweepLine + sysA + " " + sysB + " --vary value-size=50,100",
			want: "throughput_ops_per_s=2000|2000|750|750 limited_by="},
	}},
	{"side by side", systems{sysA: {limit(1000), slowSlot(400 * ms)}, sysB: {limit(500), slowSlot(600 * ms)}, existing: {limit(800), fullDestination}}, []reading{
		{line: bothLine + "'" + sysB + " --nodes 6' " + existing + " --allow-data --arrival constant",
			want: "runs=1 peak_ops_per_s=1000|500|800 throughput_ops_per_s=250 p50_us=1000|2000|1250 " +
				"migration_s=0.1..1|0.1..1| outcome=|too+few+runs|too+few+runs"},
		{line: bothLine + sysB + " --migrate 0 --gate throughput<600", want: "runs=1 gate_outcome=broken|held", exit: exitGate},
		{line: bothLine + sysB + " --migrate 0 --duration 500ms", want: "runs=5", gates: "-55% < throughput < -45%"},
		{line: bothLine + existing, exit: exitUsage, says: "--allow-data"},
		{line: bothLine + existing + " --allow-data --allow-eviction --migrate 5 --nodes 4", want: "migration_s=0.01"},
		{line: bothLine + existing + " --allow-data --runs 5 --primary throughput", // statistics need equal loads
			want: "runs=5 migration_s= change_ratio=|0.8 outcome=|worse"},
		{line: versusLine + "--rate 100 --primary migration" + moveKey,
			want: "runs=5 migration_s=0.4|0.6 outcome=|worse"},
		{line: versusLine + "--requests 500 -c 4", want: "runs=5 throughput_ops_per_s=1000|500 outcome=|worse"},
	}},
	{"far slower but nearer", systems{sysA: {limit(2000), distance(200 * ms)}, sysB: {limit(100)}}, []reading{
		{line: runLine + "--rate 0 --vs " + sysB + " --runs 1", // the connections that saturate one would time out on the other
			want: "connections=180..220 limited_by=connections|server bounds=throughput_ops_per_s:at_least+value:at_least| verdict=VALID"},
		{line: sweepLine + sysA + " " + sysB + " --vary value-size=50,100",
			want: "limited_by=connections|connections|| connections=180..220 " +
				"bounds=throughput_ops_per_s:at_least+value:at_least|throughput_ops_per_s:at_least+value:at_least||"},
		{line: sweepLine + "--vary connections=10,20", // the result holds for these
			want: "throughput_ops_per_s=45..50|90..100 connections=10|20 limited_by=connections bounds="},
	}},
}

func TestAnInterruptedComparisonShowsTheFinishedSystem(t *testing.T) {
	t.Parallel()
	s := &simulation{t: t}
	opened := 0
	open := func(o system.Options) (system.Simulated, error) {
		if opened++; opened == 4 { // two checks, then the runs
			time.AfterFunc(time.Second, func() { s.interrupt(context.Canceled) })
		}
		return plain(o)
	}
	s.run(open, bothLine+sysB+" --rate 100 --arrival constant --format csv-summary").exits(exitFailed)
	s.checkCells("runs=1|0 throughput_ops_per_s=100| notices=|system_failed")
}
