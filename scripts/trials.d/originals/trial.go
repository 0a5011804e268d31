// Package originals runs command lines of memtier_benchmark and redis-benchmark with
// the original and with loadgen, and compares what the servers have counted.
package originals

import (
	"context"
	_ "embed"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/text/shell"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

const usage = `Runs each command line on a new server, once with the original program and once with
loadgen. It fails if the server's counts of commands, keys or bytes differ by more than
3 %, or its hit ratio by more than 3 points. For a line that runs by time, only the
shares of the commands count.

  scripts/trials originals                       lines that cover the options
  scripts/trials originals -lines FILE           one case on each line; && joins commands for one server
  scripts/trials originals -specifications DIR   files of redis-benchmarks-specification, drawn
                                                 at random and cut to 10,000 keys
  scripts/trials originals -outputs              compares stdout and all files instead, with their
                                                 numbers masked, for fixed and for drawn lines

The originals come from PATH, or from MEMTIER_BENCHMARK, REDIS_BENCHMARK and
VALKEY_BENCHMARK; the server from REDIS_SERVER. Lines of a missing program are skipped.

`

//go:embed lines.txt
var ownLines string

// load sends a case's load to the server at an address.
type load func(ctx context.Context, host, port string) error

// pair is one case.
type pair struct {
	name           string
	original, ours load
	cluster, timed bool
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	lines := flags.String("lines", "", "`file` with command lines")
	folder := flags.String("specifications", "", "`folder` with specifications")
	draw := flags.Int("draw", 30, "number of specifications, or of lines for each program")
	outputs := flags.Bool("outputs", false, "compare what the programs write")
	long := flags.Bool("long", true, "with -outputs, include the lines that run for over ten seconds")
	seed := flags.Uint64("seed", 1, "seed for drawing them")
	return trial.New(usage, func(ctx context.Context) error {
		dir := trial.Folder()
		if *outputs {
			return compareOutputs(ctx, trial.Program("loadgen"), dir, *draw, *seed, *long)
		}
		ours := program{trial.Program("loadgen"), []string{"--quiet", "--files=false", "--out", filepath.Join(dir, "run")}}
		var pairs []pair
		var err error
		if *folder != "" {
			pairs, err = drawSpecifications(*folder, dir, *draw, *seed, ours)
		} else {
			pairs, err = readLines(*lines, ours)
		}
		if err != nil {
			return err
		}
		return compareAll(ctx, pairs)
	})
}

// program is loadgen with the flags that all runs get.
type program struct {
	path  string
	flags []string
}

func readLines(path string, ours program) (pairs []pair, err error) {
	text := []byte(ownLines)
	if path != "" {
		if text, err = os.ReadFile(path); err != nil {
			return nil, err
		}
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		var commands [][]string
		for command := range strings.SplitSeq(line, " && ") {
			words, err := shell.Split(command)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", line, err)
			}
			commands = append(commands, words)
		}
		if slices.ContainsFunc(commands, func(words []string) bool { return trial.Find(words[0]) == nil }) {
			fmt.Printf("skipped  %.70s\n", line)
			continue
		}
		pairs = append(pairs, linePair(line, commands, ours))
	}
	return pairs, nil
}

func linePair(line string, commands [][]string, ours program) pair {
	each := func(command func(name string, args []string) []string) load {
		return func(ctx context.Context, host, port string) error {
			for _, words := range commands {
				if _, err := trial.Run(ctx, command(words[0], append([]string{"-h", host, "-p", port}, words[1:]...))...); err != nil {
					return err
				}
			}
			return nil
		}
	}
	return pair{
		name: line, cluster: strings.Contains(line, "--cluster"), timed: strings.Contains(line, "--test-time") || strings.Contains(line, "--duration"),
		original: each(func(name string, args []string) []string { return append(trial.Find(name), args...) }),
		ours: each(func(name string, args []string) []string {
			return slices.Concat([]string{ours.path, name}, args, []string{"--", "--allow-data", "--overwrite"}, ours.flags)
		}),
	}
}

func compareAll(ctx context.Context, pairs []pair) error {
	failed := 0
	for _, p := range pairs {
		theirs, err := observe(ctx, p.original, p.cluster)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			fmt.Printf("skipped  %s\n         the original fails: %.200v\n", p.name, err)
			continue
		}
		ours, err := observe(ctx, p.ours, p.cluster)
		differences := theirs.differences(ours, p.timed)
		if err != nil {
			differences = []string{fmt.Sprintf("%.600v", err)}
		}
		if len(differences) == 0 {
			fmt.Printf("agrees   %s\n         %s; loadgen %s\n", p.name, theirs, ours)
			continue
		}
		failed++
		fmt.Printf("DIFFERS  %s\n         %s\n", p.name, strings.Join(differences, "; "))
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d cases differ", failed, len(pairs))
	}
	return nil
}

// observe sends a load to new servers, and returns what they have counted.
func observe(ctx context.Context, send load, cluster bool) (counts, error) {
	options := redis.LaunchOptions{Nodes: 1}
	if cluster {
		options.Nodes = 3
	}
	system, err := trial.Launch(ctx, trial.Find("redis-server"), options)
	if err != nil {
		return counts{}, err
	}
	defer system.End()
	system.AskAll("CONFIG", "RESETSTAT")
	host, port, _ := net.SplitHostPort(system.Addrs[0])
	if err := send(ctx, host, port); err != nil {
		return counts{}, err
	}
	return readCounts(system)
}
