// Package operate measures what it takes to operate a cluster: a run for each task
// of an operator on each system, and what the cluster costs while it is idle.
package operate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/buildinfo"
	"slotbench/results/costs"
)

// The defaults of an Experiment.
const (
	DefaultRate    = 2000.0
	DefaultTimeout = 5 * time.Second
)

// The size and the times of the measurements.
const (
	keys         = 50_000
	idleDuration = 3 * time.Second
	taskAt       = 2 * time.Second // how long the load runs before a task begins, as a baseline
)

// Experiment describes the systems and the tasks to measure.
type Experiment struct {
	Targets    []string
	Controls   []string // control planes of the reference server
	Tasks      []string
	SlotCounts []int // numbers of slots whose costs are compared
	Nodes      int
	Replicas   int
	Rate       float64
	Timeout    time.Duration // the node timeout
	Upgrade    string        // path of the server binary to which the task restart upgrades the nodes

	atomic map[plane]bool // the systems that can move slots as a whole, as their creation has shown
	waived map[plane]bool // the servers need the waiver of package busport
}

// Prepare implements experiment.Experiment.
func (e *Experiment) Prepare(*run.Runner) (string, error) { return "operate", e.check() }

// Measure implements experiment.Experiment.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	found := &Report{dir: runner.Folder}
	found.Costs.Started = time.Now()
	found.Costs.Tool = buildinfo.Version()
	found.Costs.NodeTimeoutSeconds = e.Timeout.Seconds()
	e.atomic = map[plane]bool{}
	e.waived = map[plane]bool{}
	created, createFailures := creationTable.Measure(ctx, runner, e.creationPoints(runner.Progress))
	if ctx.Err() != nil && len(created) > 0 {
		created = created[:len(created)-1] // it was interrupted
	}
	for _, c := range created {
		if c.idle.Product != "" {
			found.Costs.Idle = append(found.Costs.Idle, c.idle)
		}
		found.Costs.Tasks = append(found.Costs.Tasks, c.task)
	}
	done, taskFailures := taskTable.Measure(ctx, runner, e.taskPoints())
	found.Costs.Tasks = append(found.Costs.Tasks, done...)
	counts, countFailures := slotCountTable.Measure(ctx, runner, e.slotCountPoints(runner.Runner))
	found.Costs.SlotCounts = counts
	found.Costs.Notices = runner.Notices()
	failure := experiment.Failure(ctx, createFailures, taskFailures, countFailures)
	return found, errors.Join(failure, rundir.WriteJSON(runner.Path(costsFile), &found.Costs))
}

var taskTable = experiment.Table[costs.OperatorTask]{
	Unit:  "task",
	Fill:  (*costs.OperatorTask).Fill,
	Error: func(r *costs.OperatorTask) *string { return &r.Error },
}

// taskPoints returns a point for each chosen task on each system.
func (e *Experiment) taskPoints() []experiment.Point[costs.OperatorTask] {
	chosen := slices.DeleteFunc(slices.Clone(tasks), func(t task) bool { return !slices.Contains(e.Tasks, t.name) })
	var points []experiment.Point[costs.OperatorTask]
	for _, t := range chosen {
		if t.restarts && e.Upgrade != "" {
			t = upgradeTask
		}
		for _, s := range e.planesFor(t) {
			points = append(points, experiment.Point[costs.OperatorTask]{
				Name: fmt.Sprintf("%s, %s", t.title, s),
				Row:  e.taskRow(t, s),
				Run:  func(*costs.OperatorTask) (experiment.RunSpec, error) { return e.taskRun(t, s), nil },
			})
		}
	}
	return points
}

// taskRow returns the columns of a task that are known in advance.
func (e *Experiment) taskRow(t task, s plane) costs.OperatorTask {
	row := costs.OperatorTask{Target: s.target, Control: s.control, Task: t.title, Commands: e.operatorCommands(t, s)}
	if t.moves {
		row.Strategy = string(e.strategy(s))
	}
	return row
}

// taskRun returns a run on a new cluster, during which a task is carried out.
func (e *Experiment) taskRun(t task, s plane) experiment.RunSpec {
	options := run.Options{System: e.cluster(s), Rate: &e.Rate, Keys: keys}
	if t.restarts && !s.takesOver(e.Replicas) { // a restarted node must read its keys from disk
		options.System.ServerArgs = append(options.System.ServerArgs, "appendonly yes")
	}
	for _, event := range t.events(e, s) {
		options.Events = append(options.Events, e.event(s, taskAt+event.At, event))
	}
	return s.run(options, t.name)
}
