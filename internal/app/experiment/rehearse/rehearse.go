// Package rehearse predicts what resharding a cluster will cost. It only reads that cluster.
//
//	source ──planning──▶ plan ──sample──▶ workload ──a run for each method──▶ estimate ──▶ Report
//
// The plan is the balancer's or the user's. The balancer moves the slots of each run, with
// its default limits. The command that the report prints therefore does what was measured.
//
// The time of a move has a part for each slot, for each key and for each byte. The
// sample has the plan's proportions of all three, so one factor scales them. Big keys
// are not sampled: each is built at its real size, and moves in an event of its own,
// whose longest pause is that of the key.
package rehearse

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/shell"
	"slotbench/targets"
	"slotbench/targets/products"
)

// The default and the limits of the options.
const (
	DefaultDuration = time.Minute
	maxDuration     = 5 * time.Minute
	maxNodes        = 1024
	minMemoryBytes  = 100_000
)

// Experiment describes a resharding, and how to rehearse it. Each field has the flag
// of the same name, and 0 means the default that --help shows.
type Experiment struct {
	Inputs   []string
	Topology string
	Monitor  time.Duration
	Access   inspect.Access
	// AccessWords are the flags with which another program reaches the source.
	AccessWords []string
	// CommandLine serves the commands in warnings.
	CommandLine shell.Line

	From, To int
	Remove   []string
	Pin      []slot.Range
	By       []string
	CountFor time.Duration
	// Plan, if not nil, holds the moves to rehearse, in place of those that the fields above would choose.
	Plan *rebalance.Plan

	NodeTimeout     time.Duration
	NodeMemoryBytes float64
	Network         Network

	Target         string
	Binary         string
	ServerArgs     []string
	Replicas       *int
	Rate           float64
	MaxMemoryBytes float64
	Duration       time.Duration
	Gates          []gate.Gate
}

// Prepare implements experiment.Experiment.
func (e *Experiment) Prepare(*run.Runner) (name string, err error) {
	var faults []error
	faultIf := func(bad bool, format string, args ...any) {
		if bad {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	faultIf(len(e.Inputs) == 0, "no source: name a running cluster as redis://HOST:PORT, or its RDB files")
	faultIf(e.To == 0 && len(e.Remove)+len(e.By) == 0 && e.Plan == nil,
		"--to is missing or 0: say how many primaries the cluster is to have, such as --to 4; or give --by or --plan")
	if err := new(plan.Options).SetMeasures(e.By); err != nil {
		faults = append(faults, err)
	}
	faultIf(e.CountFor <= 0, "--count-for %s: want a time such as 10s", e.CountFor)
	faultIf(e.To < 0 || e.To > maxNodes, "--to %d: want 1 to %d", e.To, maxNodes)
	faultIf(e.From < 0 || e.From > maxNodes, "--from %d: want 1 to %d", e.From, maxNodes)
	faultIf(e.MaxMemoryBytes != 0 && e.MaxMemoryBytes < minMemoryBytes, "--max-memory: want 100kB or more, with a unit as in 500MB")
	faultIf(e.Duration < time.Second || e.Duration > maxDuration, "--duration %s: want 1s to 5m", e.Duration)
	faultIf(e.Rate < 0, "--rate %g: want requests per second, such as 20k", e.Rate)
	faultIf(e.NodeTimeout < 0, "--node-timeout %s: want a time such as 15s", e.NodeTimeout)
	faultIf(e.Network.RTTSeconds < 0, "--rtt: want a time such as 500us")
	faultIf(e.Replicas != nil && *e.Replicas < 0, "--replicas: want 0 or more")
	faultIf(e.Monitor < 0 || e.Monitor > keyset.MaxMonitor, "--monitor %s: want up to %s", e.Monitor, keyset.MaxMonitor)
	faultIf(e.Monitor > 0 && !slices.ContainsFunc(e.Inputs, keyset.IsLive), "--monitor needs a running cluster as the source")
	faultIf(e.Target != "" && !CanRehearse(products.Find(e.Target)), "--target %s: want %s; the rehearsal runs on servers that loadgen starts",
		endpoint.Redacted(e.Target), system.Those(CanRehearse, "or"))
	if len(faults) > 0 {
		return "", app.Usage(errors.Join(faults...))
	}
	return "rehearse", e.checkTarget()
}

// checkTarget finds out before the source is read whether the chosen servers can start.
func (e *Experiment) checkTarget() error {
	if e.Target == "" && e.Binary != "" { // the source will tell the product
		if _, err := exec.LookPath(e.Binary); err != nil {
			return app.Usagef("--binary: %w", err)
		}
		return nil
	}
	options := system.Options{Target: e.Target, Binary: e.Binary, ServerArgs: e.ServerArgs}
	if err := options.Check(); err != nil {
		return err
	}
	if product := options.Product(); product.Installed() {
		if _, err := exec.LookPath(cmp.Or(e.Binary, product.Program)); err != nil {
			return app.Usagef("%w: install it, or name it with --binary PATH", err)
		}
	}
	return nil
}

// owners returns the file or URL that has the owners of the slots, or "".
func (e *Experiment) owners() string {
	live := slices.DeleteFunc(slices.Clone(e.Inputs), func(name string) bool { return !keyset.IsLive(name) })
	if e.Topology == "" && len(live) == 1 {
		return live[0]
	}
	return e.Topology
}

// maxPlans limits how often the plan is made again without keys that are too big to move.
const maxPlans = 3

// Measure implements experiment.Experiment.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	from, err := e.readSource(ctx, runner.Progress)
	if err != nil {
		return nil, err
	}
	var staying []BigKey
	for round := 1; ; round++ {
		r, err := e.newRehearsal(ctx, runner, from, staying)
		if err != nil {
			return nil, err
		}
		r.mayReplan = round < maxPlans && e.Plan == nil
		failure := r.measure(ctx, r.basicStrategy())
		if len(r.tooBig) > 0 && ctx.Err() == nil {
			runner.Progress.Say("%s must not move key by key: planning again", r.tooBig[0].Key)
			staying = append(staying, r.tooBig...)
			runner = &experiment.Runner{Runner: runner.Runner, Folder: runner.Folder} // without the warnings of the dropped run
			continue
		}
		if r.canAtomic {
			failure = errors.Join(failure, r.measure(ctx, targets.Atomic))
		}
		return r.report, errors.Join(experiment.Failure(ctx, failure), r.finish(ctx))
	}
}

// target returns the product of the rehearsal: the chosen one, or the source's if it is
// installed here, or the reference server.
func (e *Experiment) target(from *source) string {
	own := lists.Find(products.All, func(p *products.Product) bool { return CanRehearse(*p) && p.Target == "local:"+from.Product })
	if e.Target == "" && own != nil {
		if _, err := exec.LookPath(cmp.Or(e.Binary, own.Program)); err == nil {
			return own.Target
		}
	}
	return cmp.Or(e.Target, products.Reference)
}
