// Package applications records applications that use real libraries, and checks how close
// their replays and fitted workloads come.
package applications

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/serverinfo"
	"slotbench/scripts/trials.d/trial"
)

const usage = `Records seven kinds of application on Redis, standalone and as a cluster. Then it
replays each recording on the emptied servers, and runs the workload fitted to it.

  scripts/trials applications
  scripts/trials applications -kinds bullmq,mget -modes cluster -duration 10s

The table shows imitation / original. "calls" is the frequent command that differs
most in INFO commandstats, except DEL. A replay's bytes are the servers' counters, per
command; the rest is workload fidelity. "script" is a replay with --script. The trial
fails if a limit is missed without a notice, and with -strict also with one.

`

//go:embed application.js
var application []byte

const libraries = "ioredis@6.2.0 redis@6.4.0 bullmq@6.9.14 connect-redis@11.0.0 express-session@1.19.0 rate-limiter-flexible@11.10.0"

type options struct {
	duration time.Duration
	strict   bool
	script   string // the path of the application
	table    *trial.Table
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o options
	kinds := flags.String("kinds", "sessions,bullmq,limiter,leaderboard,mget,pipelines,group", "applications, separated by commas")
	modes := flags.String("modes", "standalone,cluster", "kinds of server, separated by commas")
	installed := flags.String("libraries", "", "folder whose node_modules has the libraries (default: install them)")
	flags.DurationVar(&o.duration, "duration", 5*time.Second, "length of each recording")
	flags.BoolVar(&o.strict, "strict", false, "accept no miss")
	return trial.New(usage, func(ctx context.Context) (failures error) {
		if *installed == "" {
			*installed = trial.Folder()
			install := strings.Fields("npm install --silent --no-audit --no-fund --ignore-scripts " + libraries)
			if _, err := trial.Run(ctx, append(install, "--prefix", *installed)...); err != nil {
				return err
			}
		}
		o.script = filepath.Join(*installed, "application.js")
		if err := os.WriteFile(o.script, application, 0o600); err != nil {
			return err
		}
		o.table = trial.LiveTable("application           \tby    \tcalls\tcommands\tbytes in\tbytes out\treads\thits \tbusiest\tmissed")
		for mode := range strings.SplitSeq(*modes, ",") {
			failures = errors.Join(failures, o.tryOn(ctx, mode, strings.Split(*kinds, ",")))
		}
		return failures
	})
}

func (o *options) tryOn(ctx context.Context, mode string, kinds []string) (failures error) {
	var servers trial.Servers
	defer servers.Close()
	args := []string{"--repl-diskless-sync-delay", "0"}
	var slots []string
	if mode == "cluster" {
		args = append(args, "--cluster-enabled", "yes")
		slots = []string{"0-5460", "5461-10922", "10923-16383"}
	}
	for range max(1, len(slots)) {
		if _, err := servers.Start(ctx, []string{"redis-server"}, args...); err != nil {
			return err
		}
	}
	if slots != nil {
		if err := servers.Form(ctx, slots...); err != nil {
			return err
		}
	}
	for _, kind := range kinds {
		if err := o.try(ctx, servers, kind, mode); err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s, %s: %w", kind, mode, err))
		}
	}
	return failures
}

// try records one application, and imitates it in both ways.
func (o *options) try(ctx context.Context, servers trial.Servers, kind, mode string) error {
	dir, err := os.MkdirTemp(trial.Folder(), kind)
	if err = errors.Join(err, reset(servers)); err != nil {
		return err
	}
	app, err := trial.Start(ctx, "node", o.script, kind, servers[0].Addr, mode, dir)
	if err != nil {
		return err
	}
	folder := filepath.Join(dir, "recording")
	if err = app.AwaitPrinted(ctx, time.Minute, "running"); err == nil {
		_, err = trial.Run(ctx, trial.Program("analyze"), "record", servers[0].Addr, "--duration", o.duration.String(), "--out", folder)
	}
	app.Kill()
	if err != nil {
		return err
	}
	failure := o.replay(ctx, servers, kind+" "+mode, "replay", folder)
	scripts, _ := filepath.Glob(filepath.Join(dir, "*.lua")) // the pattern is valid
	if len(scripts) > 0 {
		flags := lists.Map(scripts, func(file string) string { return "--script=" + file })
		failure = errors.Join(failure, o.replay(ctx, servers, kind+" "+mode, "script", folder, flags...))
	}

	workload := filepath.Join(dir, "fitted.yaml")
	if _, err := trial.Run(ctx, trial.Program("analyze"), "fit", folder, "-o", workload); err != nil {
		return errors.Join(failure, err)
	}
	fitted, err := load(ctx, servers, dir, "run", "-w", workload, "--duration", o.duration.String(), "--warmup", "0s")
	if err != nil {
		return errors.Join(failure, err)
	}
	var limited []string
	if len(scripts) == 0 && kind != "group" {
		limited = []string{"bytes_in", "bytes_out", "busiest_node"}
	}
	return errors.Join(failure, o.judge(kind+" "+mode, "fit", fitted, limited...))
}

func reset(servers trial.Servers) (err error) {
	for _, s := range servers {
		err = errors.Join(err, s.Tell("FLUSHALL"), s.Tell("SCRIPT", "FLUSH"), s.Tell("CONFIG", "RESETSTAT"))
	}
	return err
}

// run is the part of a run record that the trial reads.
type run struct {
	Imitation []metric
	Notices   notice.List
}

type metric struct {
	Metric  string
	Ratio   *float64
	Differs bool
}

// load runs loadgen on the emptied servers, without a key prefix, which would add bytes.
// Its verdict on the timing does not matter here.
func load(ctx context.Context, servers trial.Servers, dir string, args ...string) (r run, err error) {
	if err := reset(servers); err != nil {
		return r, err
	}
	flags := []string{"--target", "redis://" + servers[0].Addr, "--overwrite", "--format", "json", "--out", filepath.Join(dir, args[0])}
	result, err := trial.Run(ctx, slices.Concat([]string{trial.Program("loadgen")}, args, flags)...)
	if json.Unmarshal(result.Stdout, &r) != nil || len(r.Imitation) == 0 {
		return r, errors.Join(fmt.Errorf("loadgen %s reports no workload fidelity", args[0]), err)
	}
	return r, nil
}

// replay replays a recording, and judges it by the servers' counters.
func (o *options) replay(ctx context.Context, servers trial.Servers, name, by, folder string, flags ...string) error {
	r, err := recording.Open(folder)
	if err != nil {
		return err
	}
	recorded := calls{}
	for _, n := range r.Nodes {
		before, errBefore := os.ReadFile(r.Path(n.Before))
		after, errAfter := os.ReadFile(r.Path(n.After))
		if err := errors.Join(errBefore, errAfter); err != nil {
			return err
		}
		recorded.add(serverinfo.Parse(string(before)), -1)
		recorded.add(serverinfo.Parse(string(after)), 1)
	}
	dir := filepath.Join(filepath.Dir(folder), by)
	args := append([]string{"replay", folder}, flags...)
	result, err := load(ctx, servers, dir, args...)
	if err != nil {
		return err
	}
	replayed := calls{}
	for _, s := range servers {
		now, err := trial.Ask(s.Addr, "INFO", "commandstats")
		if err != nil {
			return err
		}
		replayed.add(serverinfo.Parse(now.Text), 1)
	}

	renewals := max(0, replayed["eval"]-recorded["eval"]) // of loadgen's lock, whose script calls these
	replayed["get"] -= renewals
	replayed["set"] -= renewals

	// The meters get a replay of their own, since their commands would count in workload fidelity.
	metering, stop := context.WithCancel(ctx)
	costs := make([]traffic.Cost, len(servers))
	failures := make([]error, len(servers))
	var meters sync.WaitGroup
	for i, s := range servers {
		meters.Go(func() { costs[i], failures[i] = meter(metering, s.Addr, recorded) })
	}
	_, err = load(ctx, servers, dir+"-metered", args...)
	stop()
	meters.Wait()
	if err := errors.Join(append(failures, err)...); err != nil {
		return err
	}
	original := *r.Cost()
	commands := lists.SumOf(costs, func(c traffic.Cost) int64 { return c.Commands })
	perCommand := func(bytes func(traffic.Cost) int64) float64 {
		return float64(lists.SumOf(costs, bytes)) / float64(commands) / float64(bytes(original)) * float64(original.Commands)
	}
	result.Imitation = slices.Insert(result.Imitation, 0, // judge takes the first of a name
		amount("calls", worstCalls(recorded, replayed, original.Commands)),
		amount("bytes_in", perCommand(func(c traffic.Cost) int64 { return c.BytesIn })),
		amount("bytes_out", perCommand(func(c traffic.Cost) int64 { return c.BytesOut })))
	return o.judge(name, by, result, "calls", "bytes_in", "bytes_out", "hit_ratio", "socket_reads")
}

// amount returns a metric that may be 5 % off. If nothing was measured, it differs.
func amount(name string, ratio float64) metric {
	return metric{name, &ratio, math.IsNaN(ratio) || math.Abs(ratio-1) > 0.05}
}

// worstCalls returns replayed / recorded for the frequent command that differs most.
func worstCalls(recorded, replayed calls, commands int64) float64 {
	const frequent = 0.02
	worst := 1.0
	for name, n := range recorded {
		counts := n > frequent*float64(commands) && name != "del" // the replay also removes its keys with it
		if ratio := replayed[name] / n; counts && math.Abs(ratio-1) > math.Abs(worst-1) {
			worst = ratio
		}
	}
	return worst
}

// judge prints a row, and checks the metrics that have limits.
func (o *options) judge(name, by string, r run, limited ...string) error {
	cells := []string{name, by}
	var missed []string
	for _, column := range []string{"calls", "commands", "bytes_in", "bytes_out", "socket_reads", "hit_ratio", "busiest_node"} {
		at := slices.IndexFunc(r.Imitation, func(m metric) bool { return m.Metric == column && m.Ratio != nil })
		if at < 0 {
			cells = append(cells, "-")
			continue
		}
		cells = append(cells, fmt.Sprintf("%.2f", *r.Imitation[at].Ratio))
		if r.Imitation[at].Differs && slices.Contains(limited, column) {
			missed = append(missed, column)
		}
	}
	o.table.Cells(append(cells, strings.Join(missed, " "))...)
	noticed := r.Notices.Has(notice.Kind{Code: "imitation_differs"})
	if len(missed) > 0 && (o.strict || !noticed) {
		return fmt.Errorf("%s misses %s (with a notice: %t)", by, strings.Join(missed, ", "), noticed)
	}
	return nil
}
