package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/scripts/trial"
)

const librariesUsage = `Sends the same load through each client library to a cluster of three, each with a
replica. Meanwhile a node is killed, its replica takes over, and slots move. Prints a
table of what an application would see, with all versions. This takes about eight
minutes a target.

  scripts/libraries
  scripts/libraries -targets local:valkey -drivers wire,redis-py -rate 1000
  scripts/libraries -only-print        prints the table of earlier runs

The trial keeps each run in the folder -out. When it is started again, it makes only the
runs that are missing or failed.

`

// librariesTrial holds the flags.
type librariesTrial struct {
	programs, out     string
	rate, slots       int
	time              time.Duration
	drivers, clusters string
}

func librariesMain() {
	var l librariesTrial
	flag.StringVar(&l.programs, "programs", "", "folder that holds loadgen (default: built from this repository)")
	flag.StringVar(&l.out, "out", "runs/libraries", "folder of the runs")
	flag.StringVar(&l.drivers, "drivers", "wire,go-redis,redis-py,node-redis,ioredis,valkey-glide", "names for loadgen run --driver, separated by commas")
	flag.StringVar(&l.clusters, "targets", "local:redis,reference", "names for loadgen run --target, separated by commas")
	flag.IntVar(&l.rate, "rate", 500, "requests per second")
	flag.IntVar(&l.slots, "slots", 1000, "number of slots to move")
	flag.DurationVar(&l.time, "time", time.Minute, "length of each run, 20s or more")
	only := flag.Bool("only-print", false, "make no runs, and print the table of earlier ones")
	trial.Main("libraries", librariesUsage, func(ctx context.Context) error {
		if l.time < 20*time.Second { // shorter runs might end before the takeover
			return trial.ErrUsage
		}
		return l.run(ctx, *only)
	})
}

// run performs the missing runs and prints a table of all runs so far. With
// -only-print, it just prints the table.
func (l *librariesTrial) run(ctx context.Context, only bool) error {
	if !only {
		if err := os.MkdirAll(l.out, 0o755); err != nil {
			return err
		}
		if l.programs == "" {
			programs, remove, err := trial.Programs(ctx, "slotbench/cmd/loadgen")
			if err != nil {
				return err
			}
			defer remove()
			l.programs = programs
		}
	}
	var rows []string
	failed := 0
	for cluster := range strings.SplitSeq(l.clusters, ",") {
		for driver := range strings.SplitSeq(l.drivers, ",") {
			if ctx.Err() != nil {
				break
			}
			folder := filepath.Join(l.out, fmt.Sprintf("%s-%s-%s", strings.ReplaceAll(cluster, ":", "-"), driver, l.time))
			rec, err := results.ReadRun(filepath.Join(folder, results.RunFile))
			if only && errors.Is(err, os.ErrNotExist) {
				continue
			}
			if !only && (err != nil || rec.Partial != "") {
				fmt.Fprintf(os.Stderr, "scripts/libraries: %s, %s\n", cluster, driver)
				rec, err = l.measure(ctx, folder, cluster, driver)
			}
			if err == nil && rec.Partial != "" {
				err = errors.New(rec.Partial)
			}
			if ctx.Err() != nil {
				break
			}
			if err != nil {
				failed++
				rows = append(rows, failedRow(cluster, driver, err))
				fmt.Fprintf(os.Stderr, "  %v\n", err)
				continue
			}
			rows = append(rows, libraryRow(rec))
		}
	}
	fmt.Println("| Cluster | Library | p50, p99 | CPU time a request | Node killed: time without answers, of this after the takeover | Failed | Slots moved: p99, longest | Failed | Repeated; writes reported wrongly |")
	fmt.Println("|---|---|--:|--:|--:|--:|--:|--:|--:|")
	fmt.Println(strings.Join(rows, "\n"))
	switch {
	case ctx.Err() != nil:
		return errors.New("stopped; start the script again to continue here")
	case failed > 0:
		return fmt.Errorf("%d of %d runs failed; start the script again to repeat only these", failed, len(rows))
	}
	return nil
}

// libraryExtraTime is how much longer than its load a run may take.
const libraryExtraTime = 4 * time.Minute

// measure performs one run. It ignores the exit code of loadgen, which reports
// that requests failed: some always do when a node is killed.
func (l *librariesTrial) measure(ctx context.Context, folder, cluster, driver string) (*results.Record, error) {
	if err := os.RemoveAll(folder); err != nil { // the folder may hold a run that failed or was stopped
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, l.time+libraryExtraTime)
	defer cancel()
	_, failed := trial.Run(limited, filepath.Join(l.programs, "loadgen"), "run", "--target", cluster, "--driver", driver, "--replicas", "1",
		"--server-arg", "cluster-node-timeout 2000", "--rate", strconv.Itoa(l.rate), "--keys", "20000", "--duration", l.time.String(), "--files=false", "--out", folder,
		"--event", fmt.Sprintf("at=%s kill node=1", l.time/4), "--event", fmt.Sprintf("at=%s migrate slots=%d from=0 to=2", l.time/2, l.slots))
	if limited.Err() != nil {
		return nil, fmt.Errorf("loadgen did not end within %s", l.time+libraryExtraTime)
	}
	rec, err := results.ReadRun(filepath.Join(folder, results.RunFile))
	if err != nil {
		return nil, cmp.Or(failed, err)
	}
	return rec, nil
}

// failedRow returns the row of a run without figures. The row quotes one line of
// the error: the last that begins with "loadgen: " or, failing that, the first.
func failedRow(cluster, driver string, err error) string {
	reason := ""
	for line := range strings.Lines(err.Error()) {
		if text := strings.TrimSpace(line); strings.HasPrefix(text, "loadgen: ") || reason == "" {
			reason = text
		}
	}
	return fmt.Sprintf("| %s | %s | failed: %s | | | | | | |", cluster, driver, strings.ReplaceAll(reason, "|", "/"))
}

// libraryRow returns a row of the table.
func libraryRow(rec *results.Record) string {
	name := rec.Config.Driver
	var cpu *float64 // go-redis runs within loadgen, so its CPU time cannot be measured separately
	if seconds := lists.Sum(rec.Client.WorkerCPUSeconds); seconds > 0 && rec.Totals.Requests > 0 {
		cpu = new(seconds * 1e6 / float64(rec.Totals.Requests))
	}
	repeated := "–"
	if l := rec.Library; l != nil {
		name = l.Version + ", " + l.Runtime
		cpu = l.CPUPerRequest
		repeated = human.Optional(l.Repeated, human.Count)
	} else if info, ok := debug.ReadBuildInfo(); ok && name == "go-redis" {
		for _, module := range info.Deps {
			if module.Path == "github.com/redis/go-redis/v9" {
				name += " " + strings.TrimPrefix(module.Version, "v") + ", " + strings.Replace(info.GoVersion, "go", "Go ", 1)
			}
		}
	}
	if rec.Integrity != nil {
		repeated += "; " + human.Count(rec.Integrity.Misreported)
	}
	micros := func(v *float64) string { return human.Optional(v, human.Micros) }
	row := []string{rec.Target.Product + " " + rec.Target.Version, name}
	calm, killed, moved := &results.Window{}, []string{"–", "–"}, []string{"–", "–"}
	for _, e := range rec.Events {
		during := cmp.Or(e.During, &results.Window{})
		switch {
		case e.Kind == "kill" && e.Outage != nil:
			calm = cmp.Or(e.Before, calm)
			killed = []string{human.Optional(e.Unavailable, human.Seconds) + ", " + human.Optional(e.Outage.Late, human.Seconds), human.Count(e.Outage.Requests)}
		case e.Kind == "migrate":
			moved = []string{micros(during.P99US) + ", " + micros(during.MaxUS), human.Count(during.Errors)}
		}
	}
	row = append(row, micros(calm.P50US)+", "+micros(calm.P99US), micros(cpu))
	return "| " + strings.Join(slices.Concat(row, killed, moved, []string{repeated}), " | ") + " |"
}
