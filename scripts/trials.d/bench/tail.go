//go:build linux

package bench

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
)

// tailKeys is the number of keys on the server while tail latency is measured.
const tailKeys = 2_000_000

// benchTail prints the tail latency of servers that hold many keys. All servers
// get the same rate: half of the slowest server's highest rate.
func benchTail(ctx context.Context, o benchOptions) error {
	running, err := o.startAll(ctx)
	defer running.stop()
	if err != nil {
		return err
	}
	const set = "SET v100:%012d VALUE"
	mix := benchLoad{name: "GET:SET 10:1", commands: strings.Repeat("GET v100:%012d; ", 10) + set,
		valueBytes: 100, keyCount: tailKeys, connections: 50, pipeline: 1}
	for _, s := range running {
		progress("%s: %d keys", s.name, tailKeys)
		if err := s.fill(ctx, mix.valueBytes, tailKeys, set); err != nil {
			return err
		}
	}
	closed, err := running.drive(ctx, o, 0, mix, 0, o.seconds)
	if err != nil {
		return err
	}
	rate := halfOfSlowest(closed)
	cpuBefore, gcBefore, err := running[0].cpuAndGC()
	if err != nil {
		return err
	}
	rounds := make([][]figure, o.rounds)
	for round := range rounds {
		progress("tail: round %d of %d", round+1, o.rounds)
		if rounds[round], err = running.drive(ctx, o, round, mix, rate, 2*o.seconds); err != nil {
			return err
		}
	}
	progressEnd()
	fmt.Printf("Tail: %s, %d keys of 100 B, 50 connections, %.0f/s for all, medians of %d rounds, µs\n", mix.name, tailKeys, rate, o.rounds)
	var rows [][]string
	for i, s := range running {
		rows = append(rows, cells("%s\t%.0f\t%.0f\t%.0f", s.name, medians(rounds, p50)[i], medians(rounds, p99)[i], medians(rounds, p999)[i]))
	}
	printRows([]string{"server", "p50", "p99", "p99.9"}, rows)
	cpu, gc, err := running[0].cpuAndGC()
	if err != nil {
		return err
	}
	fmt.Printf("Garbage collection of %s meanwhile: %.2f%% of its CPU time\n\n", running[0].name, 100*(gc-gcBefore)/(cpu-cpuBefore))
	return nil
}

// cpuAndGC returns the CPU seconds that a reference server has used. gc is the
// part that its garbage collector has used.
func (s *benchServer) cpuAndGC() (cpu, gc float64, err error) {
	cpu, _, errUsage := s.Usage()
	gc, errField := strconv.ParseFloat(s.Client.Info("gc_cpu_seconds"), 64)
	return cpu, gc, cmp.Or(errUsage, s.Client.Err, errField)
}
