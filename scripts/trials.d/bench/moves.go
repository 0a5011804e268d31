//go:build linux

package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/results/tables"
	"slotbench/scripts/trials.d/trial"
)

// benchMove describes slots that move under load, and their data.
type benchMove struct {
	slots      int
	bytes      int64 // total size of the values
	valueBytes int
}

func (m benchMove) String() string {
	return fmt.Sprintf("%.3g MB in %d slot(s), values of %d B", float64(m.bytes)/1e6, m.slots, m.valueBytes)
}

// benchedMoves returns the moves to measure. If quick is set, it returns only
// the most informative ones.
func benchedMoves(quick bool) []benchMove {
	if quick {
		return []benchMove{{1, 100_000, 1024}, {1, 10_000_000, 1024}, {64, 32 << 20, 1024}}
	}
	return []benchMove{{1, 10_000_000, 1024}, {1, 102_000_000, 1024},
		{256, 256 << 20, 100}, {256, 256 << 20, 1024}, {256, 256 << 20, 16 << 10}}
}

// mover is a server with one of its migration strategies.
type mover struct {
	name, target, strategy string
	binary                 string // "": the reference server
	rateLimit              string // the reference server's cluster-slot-migration-max-rate; "": none
}

// findMovers returns the reference server and the real servers, each with every
// strategy that it supports.
func findMovers(ctx context.Context, o benchOptions) ([]mover, error) {
	movers := []mover{
		{name: "slotbench, key by key", target: "reference", strategy: "key-by-key"},
		{name: "slotbench, atomic", target: "reference", strategy: "atomic"},
	}
	for i, p := range o.servers[1:] {
		binary, err := writeWrapper(p, filepath.Join(trial.Folder(), "peer-"+strconv.Itoa(i)))
		if err != nil {
			return nil, err
		}
		target := "local:redis"
		if strings.HasPrefix(p.name, "valkey") {
			target = "local:valkey"
		}
		movers = append(movers, mover{name: p.name + ", key by key", target: target, strategy: "key-by-key", binary: binary})
		if supports(ctx, o, p, "CLUSTER", "GETSLOTMIGRATIONS") || supports(ctx, o, p, "CLUSTER", "MIGRATION", "STATUS", "ALL") {
			movers = append(movers, mover{name: p.name + ", atomic", target: target, strategy: "atomic", binary: binary})
		}
	}
	return movers, nil
}

// supports reports whether a server supports a command in cluster mode.
func supports(ctx context.Context, o benchOptions, p product, command ...string) bool {
	s, err := o.start(ctx, p, "--cluster-enabled", "yes")
	if err != nil {
		return false
	}
	defer s.stop()
	_, err = trial.Ask(s.Addr, command...)
	return err == nil
}

// writeWrapper writes a script that runs the command line of a real server,
// because loadgen accepts only a single program. If the command line uses
// chroot, the server would not find its data folder. In that case, the script
// starts the server without chroot, but with the dynamic loader and the
// libraries of the chroot folder.
func writeWrapper(p product, path string) (string, error) {
	command := p.command
	if command[0] == "chroot" && len(command) > 2 {
		root := command[1]
		loaders, _ := filepath.Glob(filepath.Join(root, "lib*", "ld-linux*.so.*"))
		libraries, _ := filepath.Glob(filepath.Join(root, "lib", "*-linux-gnu*"))
		more, _ := filepath.Glob(filepath.Join(root, "usr", "lib", "*-linux-gnu*"))
		if len(loaders) == 0 {
			return "", fmt.Errorf("%s: there is no ld-linux in %s", p.name, root)
		}
		command = append([]string{loaders[0], "--library-path", strings.Join(append(libraries, more...), ":"),
			filepath.Join(root, command[2])}, command[3:]...)
	}
	return path, os.WriteFile(path, []byte("#!/bin/sh\nexec "+strings.Join(command, " ")+" \"$@\"\n"), 0o700)
}

// run moves slots once, under the load of loadgen migrate.
func (m mover) run(ctx context.Context, o benchOptions, move benchMove) (row tables.MigrationRow, err error) {
	out := filepath.Join(trial.Folder(), "moves")
	defer os.RemoveAll(out)
	line := []string{trial.Program("loadgen"), "migrate", "--target", m.target, "--strategy", m.strategy, "--sizes", "", "--bytes", strconv.FormatInt(move.bytes, 10) + "b",
		"--value-size", strconv.Itoa(move.valueBytes), "--slots", strconv.Itoa(move.slots), "--format", "json", "--quiet", "--out", out}
	if m.binary != "" {
		line = append(line, "--binary", m.binary)
	}
	if m.rateLimit != "" {
		line = append(line, "--server-arg", "cluster-slot-migration-max-rate "+m.rateLimit)
	}
	r, err := trial.Run(ctx, line...) // a result row, if any, is more informative than the exit code
	var rows []tables.MigrationRow
	if json.Unmarshal(r.Stdout, &rows) != nil || len(rows) != 1 {
		return row, errors.Join(fmt.Errorf("%s: loadgen has printed no row", m.name), err)
	}
	row = rows[0]
	if row.Error != "" || row.Lost > 0 || row.Doubled > 0 {
		return row, fmt.Errorf("%s: %d keys lost, %d doubled: %s", m.name, row.Lost, row.Doubled, row.Error)
	}
	if err := trial.Roughly("the speed times the duration, in MB,", row.MBPerSec*row.Seconds, float64(move.bytes)/1e6); err != nil {
		return row, fmt.Errorf("%s: %w", m.name, err)
	}
	return row, nil
}

// benchMoves prints the speed at which slots move under a load of 5,000 requests
// per second, and the effect on the latency of these requests.
func benchMoves(ctx context.Context, o benchOptions) error {
	movers, err := findMovers(ctx, o)
	if err != nil {
		return err
	}
	return compareMovers(ctx, o, movers, benchedMoves(o.quick))
}

// benchPaced does the same as benchMoves for the reference server's atomic
// migration, with and without a rate limit.
func benchPaced(ctx context.Context, o benchOptions) error {
	const limit = "105mb" // it includes the names of the keys, so the values move at a little over 100 MB/s
	movers := []mover{
		{name: "no limit", target: "reference", strategy: "atomic"},
		{name: "limit of " + limit, target: "reference", strategy: "atomic", rateLimit: limit},
	}
	bytes := int64(400_000_000)
	if o.quick {
		bytes /= 10
	}
	return compareMovers(ctx, o, movers, []benchMove{{40, bytes, 1024}, {1, bytes, 1024}})
}

// compareMovers lets the movers take turns at each move, and prints the results.
func compareMovers(ctx context.Context, o benchOptions, movers []mover, moves []benchMove) error {
	for _, move := range matching(o, moves) {
		rows, bare := make([][]tables.MigrationRow, len(movers)), []float64(nil)
		for round := range o.rounds {
			limit, err := bareMBPerSecond(move)
			if err != nil {
				return err
			}
			bare = append(bare, limit)
			for i := range movers {
				which := (i + round) % len(movers)
				progress("%s: round %d of %d, %s", move, round+1, o.rounds, movers[which].name)
				row, err := movers[which].run(ctx, o, move)
				if err != nil {
					return err
				}
				rows[which] = append(rows[which], row)
			}
		}
		progressEnd()
		printMoves(o, move, movers, rows, lists.Median(bare))
	}
	return nil
}

func printMoves(o benchOptions, move benchMove, movers []mover, rows [][]tables.MigrationRow, bare float64) {
	fmt.Printf("Slots that move: %s, beside 5,000 requests/s; medians of %d interleaved rounds\n", move, o.rounds)
	speeds, best := make([]float64, len(movers)), map[string]float64{}
	for i := range movers {
		speeds[i] = medianOf(rows[i], func(r tables.MigrationRow) float64 { return r.MBPerSec })
		if movers[i].binary != "" {
			best[movers[i].strategy] = max(best[movers[i].strategy], speeds[i])
		}
	}
	orNone := func(p *float64, scale float64) float64 {
		if p == nil {
			return 0
		}
		return *p * scale
	}
	var lines [][]string
	for i, m := range movers {
		of := func(figure func(tables.MigrationRow) float64) float64 { return medianOf(rows[i], figure) }
		before := of(func(r tables.MigrationRow) float64 { return orNone(r.P99BeforeUS, 1e-3) })
		during := of(func(r tables.MigrationRow) float64 { return orNone(r.P99DuringUS, 1e-3) })
		perCPU := of(func(r tables.MigrationRow) float64 { return float64(r.Bytes) / 1e6 / orNone(r.CPUSeconds, 1) })
		keys := of(func(r tables.MigrationRow) float64 { return float64(r.Keys) / r.Seconds })
		pause := of(func(r tables.MigrationRow) float64 { return orNone(r.PauseMillis, 1) })
		lines = append(lines, cells("%s\t%.1f\t%.0f\t%s\t%.3f\t%.1f\t%.2f\t%.2f\t%.1f\t%.1f",
			m.name, speeds[i], keys, overBestMove(speeds[i], best[m.strategy]), speeds[i]/bare, perCPU, before, during, during/before, pause))
	}
	printRows([]string{"server", "MB/s", "keys/s", "speed / best real server", "speed / bare sockets", "MB per CPU second", "p99 before, ms", "during, ms", "ratio", "longest pause, ms"}, lines)
	fmt.Printf("The same bytes over a loopback socket, by bare system calls: %.0f MB/s. The CPU time is that of the servers, including other requests.\n\n", bare)
}

// overBestMove formats speed/best, where best is the speed of the
// fastest real server with the same strategy.
func overBestMove(speed, best float64) string {
	if best == 0 {
		return "none"
	}
	return fmt.Sprintf("%.2f", speed/best)
}
