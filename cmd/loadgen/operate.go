package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/results/report"
	"slotbench/workloads"
)

// The defaults and limits of the operate command.
const (
	operateKeys        = 50_000
	operateRate        = 2000.0
	operateNodeTimeout = 5 * time.Second
	idleDuration       = 3 * time.Second
	taskAt             = 2 * time.Second // how long the load runs before a task begins, as a baseline
)

// operateOptions holds the flags of the operate command.
type operateOptions struct {
	*program
	targets  []string
	controls []string
	tasks    []string
	nodes    int
	replicas int
	rate     float64
	timeout  time.Duration
	out      string
	format   string
	// slotCounts holds the numbers of slots whose costs are compared.
	slotCounts []int
	upgrade    string // path of the server binary that restarted nodes run
}

func newOperate(p *program) *cobra.Command {
	o := &operateOptions{program: p}
	cmd := &cobra.Command{
		Use:   "operate",
		Short: "Measure what it takes to operate a cluster",
		Long: `operate does what the operator of a cluster does, while clients use it: create
it, add a node and give it a share of the slots, remove one, move 100 slots,
change a setting everywhere, restart the nodes one by one, and lose one. For
each task it prints the commands that somebody has to type, the time until every
node agrees and serves, and what clients saw meanwhile. It also measures what
the cluster costs while it is idle.

Every task is a run on a new cluster on this machine, whose record is kept. The
reference server is measured under each of its control planes.`,
		Example: `  loadgen operate
  loadgen operate --target reference,local:redis,local:valkey
  loadgen operate --control gossip,raft --tasks add,remove --nodes 6
  loadgen operate --control raft --cluster-slots 1024,4096,16384,32768`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context()) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringSliceVar(&o.targets, "target", []string{targetReference}, "`systems` to start, separated by commas: reference, local:redis, local:valkey")
	f.StringSliceVar(&o.controls, "control", controlPlanes, "control `planes` of the reference server, separated by commas")
	f.StringSliceVar(&o.tasks, "tasks", taskNames(), "`tasks` to do, separated by commas")
	f.IntSliceVar(&o.slotCounts, "cluster-slots", nil, "also compare clusters with these numbers of `slots`, separated by commas, under raft and pushed: powers of two from 1024 to 32768")
	f.StringVar(&o.upgrade, "upgrade-to", "", "`path` of the server with which the restart task starts the nodes again (default: the same)")
	f.IntVar(&o.nodes, "nodes", 3, "number of primaries")
	f.IntVar(&o.replicas, "replicas", 1, "number of replicas per primary")
	rateVar(f, &o.rate, "rate", operateRate, "requests per second during each task")
	f.DurationVar(&o.timeout, "node-timeout", operateNodeTimeout, "cluster-node-timeout, after which a silent node counts as dead")
	f.StringVar(&o.out, "out", "", "`folder` of the records (default: runs/TIME-operate)")
	f.StringVar(&o.format, "format", formatTable, "format of the figures on stdout: table, markdown, csv (the tasks) or json")
	p.progress.register(f)
	return cmd
}

// system is a target with one of its control planes. A control plane is the
// mechanism by which nodes agree on slot ownership.
type system struct{ target, control string }

// systems returns the systems to measure.
func (o *operateOptions) systems() (list []system) {
	for _, target := range o.targets {
		if target != targetReference {
			list = append(list, system{target, controlGossip})
			continue
		}
		for _, control := range o.controls {
			list = append(list, system{target, control})
		}
	}
	return list
}

// cluster returns the options for launching a new cluster of a system.
func (o *operateOptions) cluster(s system) targetOptions {
	t := targetOptions{target: s.target, nodes: o.nodes, replicas: o.replicas}
	if s.target == targetReference {
		t.control = s.control
	}
	t.serverArgs = []string{fmt.Sprint("cluster-node-timeout ", o.timeout.Milliseconds())}
	return t
}

// check parses and checks the flags.
func (o *operateOptions) check() error {
	if err := checkTableFormat(o.format, formatTable, report.FormatMarkdown, report.FormatCSV, formatJSON); err != nil {
		return err
	}
	switch {
	case o.nodes < 3:
		return misusef("--nodes %d: want 3 or more, so that the other nodes can replace a dead node", o.nodes)
	case !(o.rate > 0):
		return misusef("--rate %g: want more than 0", o.rate)
	case o.timeout < minNodeTimeout || o.timeout > time.Minute:
		return misusef("--node-timeout %s: want 1s to 1m", o.timeout)
	}
	for _, control := range o.controls {
		if !slices.Contains(controlPlanes, control) {
			return misusef("--control %q: want %s", control, joinOr(controlPlanes))
		}
	}
	for _, name := range o.tasks {
		if !slices.Contains(taskNames(), name) {
			return misusef("--tasks %q: want %s", name, joinOr(taskNames()))
		}
	}
	for _, s := range o.systems() {
		t := o.cluster(s)
		if err := t.check(); err != nil {
			return err
		}
		if !t.replicates() {
			return misusef("--target %q: want reference, local:redis or local:valkey", t.redacted())
		}
	}
	if o.upgrade != "" {
		if _, err := exec.LookPath(o.upgrade); err != nil {
			return misusef("--upgrade-to: %w", err)
		}
	}
	return o.checkSlotCounts()
}

func (o *operateOptions) run(ctx context.Context) error {
	if err := o.check(); err != nil {
		return err
	}
	out := folderOf(o.out, time.Now(), "operate")
	release, err := claimFolder(out)
	if err != nil {
		return err
	}
	defer release()
	var costs report.OperatingCosts
	var failure error
	for _, s := range o.systems() {
		idle, created, err := o.create(ctx, s)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			failure = errors.Join(failure, fmt.Errorf("%s, %s: %w", s.target, s.control, err))
			created.Error = err.Error()
		}
		if idle.Product != "" {
			costs.Idle = append(costs.Idle, idle)
		}
		costs.Tasks = append(costs.Tasks, created)
	}
	for _, t := range tasks {
		for _, s := range o.systems() {
			if ctx.Err() != nil || !slices.Contains(o.tasks, t.name) {
				break
			}
			row := report.OperatorTask{Target: s.target, Control: s.control, Task: t.title, Commands: o.operatorCommands(t, s)}
			if err := o.runTask(ctx, t, s, &row, out); err != nil {
				row.Error = err.Error()
				failure = errors.Join(failure, fmt.Errorf("%s, %s, %s: %w", t.title, s.target, s.control, err))
			}
			costs.Tasks = append(costs.Tasks, row)
		}
	}
	for _, s := range o.systems() {
		for _, n := range o.slotCounts {
			if ctx.Err() != nil || !s.hasConfigurableSlots() {
				break
			}
			row := report.SlotCountCost{Target: s.target, Control: s.control, Slots: n}
			if err := o.measureSlotCount(ctx, s, &row, out); err != nil {
				row.Error = err.Error()
				failure = errors.Join(failure, fmt.Errorf("%d slots, %s, %s: %w", n, s.target, s.control, err))
			}
			costs.SlotCounts = append(costs.SlotCounts, row)
		}
	}
	o.progress.end()
	return errors.Join(cmp.Or(context.Cause(ctx), failure), writeJSON(filepath.Join(out, "operate.json"), &costs), o.print(&costs, out))
}

// create launches a cluster. It returns how long that took, and what the
// cluster costs without clients.
func (o *operateOptions) create(ctx context.Context, s system) (idle report.IdleCluster, row report.OperatorTask, err error) {
	o.progress.say("%s, %s: create a cluster", s.target, s.control)
	row = report.OperatorTask{Target: s.target, Control: s.control, Task: "create a cluster", Commands: o.operatorCommands(createTask, s)}
	begun := time.Now()
	t := o.cluster(s)
	cluster, err := t.open(ctx)
	if err != nil {
		return idle, row, err
	}
	defer func() { err = errors.Join(err, cluster.Close(context.WithoutCancel(ctx))) }()
	row.Seconds = time.Since(begun).Seconds()
	about, err := cluster.Describe(ctx)
	if err != nil {
		return idle, row, err
	}
	row.Product = about.Product + " " + about.Version
	idle = report.IdleCluster{Target: s.target, Control: s.control, Product: row.Product, Servers: o.nodes * (1 + o.replicas)}
	topology, err := cluster.Topology(ctx)
	if err != nil {
		return idle, row, err
	}
	p := idleCluster{cluster, topology, o.progress.showStep}
	cost, err := p.idleCost(ctx, idleDuration)
	idle.CPUShare, idle.MemoryBytes = cost.cpuShare, cost.memoryBytes
	if err == nil && cost.uncounted == nil {
		idle.MessagesPerSec = &cost.messagesPerSec
	}
	return idle, row, err
}

// runTask launches a new cluster, carries out a task during a run on it, and
// fills the row with the results.
func (o *operateOptions) runTask(ctx context.Context, t task, s system, row *report.OperatorTask, out string) error {
	run := runOptions{targetOptions: o.cluster(s), rate: &o.rate, keys: operateKeys}
	if t.restarts {
		run.upgrade = o.upgrade
		if s.control == controlPushed { // no replica takes over here, so a restarted node must read its keys from disk
			run.serverArgs = append(run.serverArgs, "appendonly yes")
		}
	}
	for i, event := range t.events(o, s) {
		run.eventTexts = append(run.eventTexts, s.event(taskAt+time.Duration(i)*t.spacing, event))
	}
	record, err := o.runUntilLastEvent(ctx, run, fmt.Sprintf("%s, %s: %s", s.target, s.control, t.title), s.folder(out, t.name))
	if record != nil {
		row.Fill(record)
	}
	return cmp.Or(err, errorOf(row.Error))
}

// event returns the text of an event that is due at the given time.
func (s system) event(at time.Duration, action string) string {
	if s.control == controlRaft && strings.HasPrefix(action, "migrate") {
		action += " strategy=atomic" // the commands that an operator types also move slots atomically
	}
	return fmt.Sprintf("at=%s %s", at, action)
}

// folder returns the folder for one of the system's runs.
func (s system) folder(out, run string) string {
	return filepath.Join(out, fileName(s.target)+"-"+s.control, run)
}

func (o *operateOptions) print(costs *report.OperatingCosts, out string) error {
	switch o.format {
	case formatJSON:
		return json.NewEncoder(o.stdout).Encode(costs)
	case report.FormatCSV:
		return report.OperatorTasksCSV(o.stdout, costs.Tasks)
	}
	return costs.Write(o.stdout, o.format == report.FormatMarkdown, reportOptions(o.stdout, out))
}

// slotCountDuration is how long each slot count is measured.
const slotCountDuration = 3 * time.Second

// checkSlotCounts checks the values of --cluster-slots.
func (o *operateOptions) checkSlotCounts() error {
	for _, n := range o.slotCounts {
		if err := slot.Count(n).Validate(); err != nil {
			return misusef("--cluster-slots: %w", err)
		}
	}
	if len(o.slotCounts) > 0 && !slices.ContainsFunc(o.systems(), system.hasConfigurableSlots) {
		return misusef("--cluster-slots is for the reference server with --control raft or pushed: other clusters have %d slots", slot.DefaultCount)
	}
	return nil
}

// hasConfigurableSlots reports whether the system supports slot counts other than Redis
// Cluster's 16384.
func (s system) hasConfigurableSlots() bool {
	return s.target == targetReference && s.control != controlGossip
}

// measureSlotCount launches a cluster with the row's number of slots, measures
// it with a closed loop, and fills the row. At the end of the run, one slot
// moves.
func (o *operateOptions) measureSlotCount(ctx context.Context, s system, row *report.SlotCountCost, out string) error {
	run := runOptions{targetOptions: o.cluster(s), rate: new(0.0), keys: operateKeys}
	run.serverArgs = append(run.serverArgs, fmt.Sprint("cluster-slots ", row.Slots))
	run.eventTexts = []string{s.event(slotCountDuration, "migrate slots=1")}
	setup, err := run.prepare(o.program, time.Now()) // the balance needs the compiled workload
	if err != nil {
		return err
	}
	if shares, _ := setup.plan.Workload.SlotShares(); shares != nil {
		row.Balance = bestBalance(workloads.FoldShares(shares, row.Slots), o.nodes)
	}
	record, err := o.runUntilLastEvent(ctx, run, fmt.Sprintf("%s, %s: %d slots", s.target, s.control, row.Slots), s.folder(out, fmt.Sprint("slots-", row.Slots)))
	if record != nil {
		row.Fill(record)
	}
	return cmp.Or(err, errorOf(row.Error))
}

// bestBalance returns how evenly nodes could share the load if slots were
// placed well. The result is the load of the busiest node divided by the mean.
// bestBalance takes the slots in order, the busiest first, and gives each to
// the node with the least load.
func bestBalance(shares []float64, nodes int) float64 {
	loads := make([]float64, nodes)
	for _, share := range slices.Backward(slices.Sorted(slices.Values(shares))) {
		loads[slices.Index(loads, slices.Min(loads))] += share
	}
	return slices.Max(loads) / lists.Sum(loads) * float64(nodes)
}
