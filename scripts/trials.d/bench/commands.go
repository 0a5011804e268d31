//go:build linux

package bench

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/scripts/trials.d/trial"
)

// commandLoads returns loads of one command each, at a pipeline so deep that
// system calls hide little of the command's cost.
func commandLoads() []benchLoad {
	row := func(name, command string) benchLoad {
		return benchLoad{name: name, commands: command, valueBytes: 10, keyCount: groups, connections: 50, pipeline: 64}
	}
	return []benchLoad{
		plain("GET", 100, 50, 64),
		plain("SET", 100, 50, 64),
		row("INCR", "INCR counter:%012d"),
		row("HSET", "HSET hash:%012d field:5 VALUE"),
		row("SADD", "SADD set:%012d NAME"),
		row("LPUSH", pushCommand),
		row(popName, "RPOP list:%012d"),
	}
}

const popName = "RPOP"

// pushCommand has no random argument, so it draws the same keys as RPOP.
var pushCommand = "LPUSH list:%012d " + strings.Repeat("x", 32)

// benchCommands prints the operations per server CPU second of single commands.
func benchCommands(ctx context.Context, o benchOptions) error {
	running, err := o.startAll(ctx)
	defer running.stop()
	if err != nil {
		return err
	}
	loads := matching(o, commandLoads())
	all := make([][][]figure, len(loads)) // by load, round and server
	for round := range o.rounds {
		for l, load := range loads {
			progress("round %d of %d, %s", round+1, o.rounds, load)
			figures, err := running.driveAfresh(ctx, o, round, load)
			if err != nil {
				return err
			}
			all[l] = append(all[l], figures)
		}
	}
	progressEnd()
	fmt.Printf("Single commands: thousand operations per server CPU second; medians of %d interleaved rounds of %g s\n", o.rounds, o.seconds)
	var rows [][]string
	for l, load := range loads {
		row, rates := []string{load.String()}, medians(all[l], perCPU)
		for _, rate := range rates {
			row = append(row, fmt.Sprintf("%.0f", rate/1000))
		}
		ratio := fmt.Sprintf("%.2f", rates[0]/slices.Max(rates[1:]))
		if missed := slices.Max(medians(all[l], func(f figure) float64 { return f.missShare })); missed > maxMissShare {
			ratio = fmt.Sprintf("none: %.0f %% null replies", 100*missed)
		}
		rows = append(rows, append(row, ratio))
	}
	printRows(slices.Concat([]string{"load"}, o.serverNames(), []string{"slotbench / best peer"}), rows)
	return nil
}

// driveAfresh gives the servers only the keys of a load, and then measures it.
func (g benchGroup) driveAfresh(ctx context.Context, o benchOptions, round int, l benchLoad) ([]figure, error) {
	for _, s := range g {
		if _, err := trial.Ask(s.Addr, "FLUSHALL"); err != nil {
			return nil, err
		}
		if err := s.prepare(ctx, l); err != nil {
			return nil, err
		}
	}
	if l.name == popName { // popping from an empty list would be cheaper
		push := l
		push.commands = pushCommand
		if _, err := g.drive(ctx, o, round, push, 0, 2*o.seconds); err != nil {
			return nil, err
		}
	}
	return g.drive(ctx, o, round, l, 0, o.seconds)
}

// maxMissShare is the largest share of null replies in a valid measurement.
const maxMissShare = 0.02
