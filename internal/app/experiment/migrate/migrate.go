// Package migrate measures how long it takes to move slots: a run for each target,
// strategy and number of keys.
package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/results/tables"
	"slotbench/targets"
	"slotbench/targets/redis"
)

// DefaultRate is the number of requests a second while the slots move.
const DefaultRate = 5000.0

// Experiment describes the migrations to measure. Each field has the flag of the
// same name.
type Experiment struct {
	Systems     []System
	Strategies  []string // none: all that a target supports
	Sizes       []string // numbers of keys
	Bytes       []string // further sizes, as the sum of the values
	ValueBytes  int
	Slots       int
	Rate        float64
	PauseProbes string

	Nodes         int
	Binary        string
	ServerArgs    []string // of the targets that are launched
	AdminOffset   int
	Credentials   endpoint.Credentials
	PreloadRate   *float64 // as in run.Options
	AllowData     bool
	AllowEviction bool

	// Confirm, if not nil, asks the user whether to go on despite a warning. It
	// returns an error unless the user agrees.
	Confirm func(ctx context.Context, warning string) error

	keys []int64 // all sizes; set by Prepare
}

// System is a target with flags of its own.
type System struct {
	Name   string // as the user typed it, without passwords
	Target string
	// Change applies its flags to the common options.
	Change func(*run.Options) error
}

// Prepare implements experiment.Experiment.
func (e *Experiment) Prepare(*run.Runner) (name string, err error) {
	e.keys, err = e.check()
	return "migrate", err
}

var table = experiment.Table[tables.Move]{
	Fill:  (*tables.Move).Fill,
	Error: func(r *tables.Move) *string { return &r.Error },
}

// Measure implements experiment.Experiment. Each target has a grid of its own,
// since the strategies are known only once it runs.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	found := &Report{dir: runner.Folder}
	var failures []error
	for _, s := range e.Systems {
		strategies, err := e.strategiesOf(ctx, s)
		if err != nil && (len(e.Systems) == 1 || ctx.Err() != nil) {
			return found, fmt.Errorf("target %s: %w", s.Name, err)
		}
		if err != nil { // its runs fail for the same reason, and keep their places in the table
			strategies = []string{string(targets.KeyByKey)}
		}
		agreed, err := e.ask(ctx, runner.Runner, s, strategies[0])
		if err != nil {
			return found, errors.Join(append(failures, err)...)
		}
		point := func(strategy string, keys int64) experiment.Point[tables.Move] {
			return e.point(runner, s, strategy, keys, agreed)
		}
		table := table
		table.OneTarget = redis.IsURL(s.Target)
		rows, err := table.Measure(ctx, runner, experiment.Grid(strategies, e.keys, experiment.BySetting, point))
		if rows == nil {
			removeWorkload(runner.Path(runFolder(s.Name, strategies[0], e.keys[0])))
		}
		found.Rows = append(found.Rows, rows...)
		found.Notices = runner.Notices()
		failures = append(failures, err)
	}
	return found, experiment.Failure(ctx, failures...)
}

// ask asks the user once for all runs on a target, with the figures of the largest. It
// returns the question to which the user has agreed.
func (e *Experiment) ask(ctx context.Context, runner *run.Runner, s System, strategy string) (run.Question, error) {
	options := e.options(s, strategy)
	if e.Confirm == nil || !options.System.Attached() {
		return run.Question{}, nil
	}
	options.Given = e.workload(slices.Max(e.keys))
	setup, err := runner.Prepare(options, time.Now())
	if err != nil {
		return run.Question{}, err
	}
	question, err := setup.Question(ctx)
	if err != nil || question.Text == "" {
		return question, err
	}
	return question, e.Confirm(ctx, fmt.Sprintf("%s This is the largest of the runs. Each lasts until its slots have moved to another node, "+
		"with the keys that they hold, and then moves them back.", question.Text))
}

// options returns the options of the runs on a system, without a workload.
func (e *Experiment) options(s System, strategy string) run.Options {
	options := run.Options{System: e.system(s.Target), Rate: new(e.Rate), PauseProbes: e.PauseProbes}
	options.PreloadRate = e.PreloadRate
	if options.System.Attached() {
		options.AllowData = e.AllowData
		options.AllowEviction = e.AllowEviction
	}
	_ = s.Change(&options) // check has reported its error
	options.Strategy = cmp.Or(options.Strategy, strategy)
	return options
}

// runFolder returns the name of the folder of one run.
func runFolder(name, strategy string, keys int64) string {
	const most = 150 // of a name, which may have long paths
	name = rundir.FileName(tables.WithoutSecret(name))
	return fmt.Sprintf("%s-%s-%d", name[max(0, len(name)-most):], strategy, keys)
}

// pointName returns the name of one run in a message.
func pointName(target, strategy string, keys int64) string {
	return fmt.Sprintf("%s, %s, %d keys", target, strategy, keys)
}

// point returns the point for a target that moves a number of keys by a strategy.
func (e *Experiment) point(runner *experiment.Runner, s System, strategy string, keys int64, agreed run.Question) experiment.Point[tables.Move] {
	shown := s.Name
	dir := runFolder(shown, strategy, keys)
	options := agreed.Agreed(e.options(s, strategy))
	options.Workload = filepath.Join(runner.Path(dir), workloadFile)
	return experiment.Point[tables.Move]{
		Name: pointName(shown, strategy, keys),
		Row:  tables.Move{MigrationRow: tables.MigrationRow{Target: shown, Strategy: strategy, Keys: keys, ValueBytes: e.ValueBytes, Slots: e.Slots}},
		Run: func(*tables.Move) (experiment.RunSpec, error) {
			title := fmt.Sprintf("%s: %s, %d keys in %d slot(s)", shown, strategy, keys, e.Slots)
			r := experiment.RunSpec{Options: options, Folder: dir, Title: title, UntilEvents: true, MigrateForP99: true}
			return r, writeWorkload(options.Workload, e.workload(keys))
		},
	}
}

// system returns the options of a target, without those that do not apply to it.
func (e *Experiment) system(target string) system.Options {
	o := system.Options{Target: target}
	if o.Attached() {
		o.AdminOffset = e.AdminOffset
		o.Credentials = e.Credentials.Beside(target)
	} else {
		o.Nodes = e.Nodes
		o.ServerArgs = e.ServerArgs
	}
	if o.Product().Installed() {
		o.Binary = e.Binary
	}
	return o
}

// strategiesOf returns the migration strategies to measure on a target: those
// the user gave, or else all that the target supports. In the latter case it
// briefly opens the target to find out.
func (e *Experiment) strategiesOf(ctx context.Context, s System) (list []string, err error) {
	own := e.options(s, "")
	if own.Strategy != "" {
		return []string{own.Strategy}, nil
	}
	if len(e.Strategies) > 0 {
		return e.Strategies, nil
	}
	options := own.System
	options.Atomic = true // needed for the target to report whether it supports atomic migrations
	err = options.With(ctx, func(cluster targets.Cluster) error {
		about, err := cluster.Describe(ctx)
		if err != nil {
			return err
		}
		list = lists.Map(about.Can.Strategies, func(s targets.Strategy) string { return string(s) })
		if !about.Can.Migrate || len(list) == 0 {
			why := cmp.Or(about.Can.Cannot["migrate"], about.Product+" "+about.Mode)
			return fmt.Errorf("cannot migrate slots: %s: %w", why, targets.ErrUnsupported)
		}
		return nil
	})
	return list, err
}
