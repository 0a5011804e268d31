//go:build linux

package bench

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
)

// largeKeys is the number of keys with large values.
const largeKeys = 100

// largeLoads returns loads whose requests or replies exceed the buffers that a connection keeps.
func largeLoads() []clientLoad {
	row := func(command string, valueBytes, pipeline int) clientLoad {
		return clientLoad{command: command, connections: 50, pipeline: pipeline, valueBytes: valueBytes, keys: largeKeys}
	}
	return []clientLoad{
		row("get", 4000, 32),
		row("get", 100_000, 1),
		row("set", 100_000, 1),
		row("get", 1_000_000, 1),
		row("set", 1_000_000, 1),
	}
}

// benchLarge prints the CPU time of servers and of load generators for large values.
func benchLarge(ctx context.Context, o benchOptions) error {
	running, err := o.startAll(ctx)
	defer running.stop()
	if err != nil {
		return err
	}
	target := running[1] // of the load generators
	to, err := o.openClientPort(ctx, target)
	if err != nil {
		return err
	}
	generators, err := findClients(ctx, o, target, to)
	if err != nil {
		return err
	}
	generators = generators[:len(generators)-1] // the bare loop has only small values
	slices.Reverse(generators)                  // loadgen comes first
	var serverRows, clientRows [][]string
	for _, load := range matching(o, largeLoads()) {
		servers, err := running.measureLarge(ctx, o, load)
		if err != nil {
			return err
		}
		if err := target.fill(ctx, load.valueBytes, load.keys, "SET key:%012d VALUE"); err != nil {
			return err
		}
		clients, err := measureClients(o, []clientLoad{load}, generators)
		if err != nil {
			return err
		}
		serverRows = append(serverRows, costRow(load, servers))
		clientRows = append(clientRows, costRow(load, clients[0]))
	}
	fmt.Printf("Large values: µs of CPU time for a request, medians of %d interleaved rounds. Above 1, slotbench is behind.\n", o.rounds)
	printCosts(o.serverNames(), serverRows)
	fmt.Printf("\nThe load generators, against %s:\n", target.name)
	printCosts(lists.Map(generators, func(g generator) string { return g.name }), clientRows)
	return nil
}

// measureLarge returns the requests per CPU second, by server and round.
func (g benchGroup) measureLarge(ctx context.Context, o benchOptions, l clientLoad) ([][]float64, error) {
	load := plain(strings.ToUpper(l.command), l.valueBytes, l.connections, l.pipeline)
	load.keyCount = l.keys
	for _, s := range g {
		if err := s.prepare(ctx, load); err != nil {
			return nil, err
		}
	}
	rates := make([][]float64, len(g))
	for round := range o.rounds {
		progress("round %d of %d, %s", round+1, o.rounds, l)
		figures, err := g.drive(ctx, o, round, load, 0, o.seconds)
		if err != nil {
			return nil, err
		}
		for i, f := range figures {
			rates[i] = append(rates[i], f.perCPUSecond)
		}
	}
	return rates, nil
}

// costRow turns requests per CPU second, by program and round, into CPU times. The first
// program is ours.
func costRow(load clientLoad, rates [][]float64) []string {
	row := []string{load.String()}
	for _, rounds := range rates {
		row = append(row, fmt.Sprintf("%.1f", 1e6/lists.Median(rounds)))
	}
	return append(row, fmt.Sprintf("%.2f", ratioOfMedians(fastest(rates[1:]), rates[0])))
}

func printCosts(programs []string, rows [][]string) {
	printRows(slices.Concat([]string{"load"}, programs, []string{programs[0] + " / cheapest peer"}), rows)
}
