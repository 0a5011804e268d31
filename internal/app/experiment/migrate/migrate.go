// Package migrate measures how long it takes to move slots. For each number of keys it prepares a
// workload with a migration, and package versus compares all systems and strategies under it.
package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results/compare"
	"slotbench/targets"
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
	ValueSize   string
	Slots       int
	Rate        float64
	PauseProbes string

	// DefaultSizes says that the user has not chosen Sizes. Those that do not fit are then left out.
	DefaultSizes bool

	Runs            int // of each system and strategy
	Gates           []compare.Gate
	UndecidedPasses bool // as in versus.Experiment

	Nodes           int
	Replicas        int
	Binary          string
	ServerArgs      []string // of the targets that are launched
	AdminOffset     int
	Credentials     endpoint.Credentials
	PreloadRate     *float64 // as in run.Options
	AllowData       bool
	AllowEviction   bool
	AllowLostWrites bool

	// Confirm, if not nil, asks the user whether to go on despite a warning. It
	// returns an error unless the user agrees.
	Confirm func(ctx context.Context, warning string) error

	shapes []shape // one for each size; set by Prepare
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
	e.shapes, err = e.check()
	return "migrate", err
}

// side is a system that moves slots by one strategy.
type side struct {
	versus.Side
	folder string // begins the names of the folders of its runs
	system string // its name, without the strategy
}

// Measure implements experiment.Experiment. It makes one comparison for each size.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	if e.Runs > 1 && Reader.Holds(runner.Folder) {
		return nil, app.Usagef("--out %s: it holds the runs of another migrate already", runner.Folder)
	}
	sides, err := e.sides(ctx, runner.Runner)
	if err != nil {
		return nil, err
	}
	if all, err := e.allRuns(ctx, runner, sides); err == nil { // otherwise the runs report it
		runner.Announce(all)
	}
	found := &Report{dir: runner.Folder}
	var failures []error
	for _, size := range e.shapes {
		comparison, err := e.comparison(runner.Runner, sides, size)
		if err != nil {
			return found, errors.Join(append(failures, err)...)
		}
		runner.Progress.Say("%s", size)
		compared, err := comparison.Measure(ctx, runner)
		if !slices.ContainsFunc(compared.Sides, func(s compare.Side) bool { return len(s.Runs) > 0 }) {
			if ctx.Err() != nil {
				break
			}
			if refusal, is := errors.AsType[app.UsageError](err); is { // each strategy of a system gets the same
				return found, errors.Join(append(failures, refusal)...)
			}
		}
		failedMoves := found.add(size, compared)
		failures = append(failures, cmp.Or(errors.Join(err, failedMoves), compared.Failed))
		if ctx.Err() != nil {
			break
		}
	}
	return found, experiment.Failure(ctx, failures...)
}

// sides returns each system with each of its strategies, and with the consent that the user has given.
func (e *Experiment) sides(ctx context.Context, runner *run.Runner) (all []side, err error) {
	seen := map[string]int{}
	for _, s := range e.Systems {
		strategies, err := e.strategiesOf(ctx, s)
		if err != nil && (len(e.Systems) == 1 || ctx.Err() != nil) {
			return nil, fmt.Errorf("system %s: %w", s.Name, err)
		}
		if err != nil { // its runs fail for the same reason, and keep their place in the table
			strategies = []string{string(targets.KeyByKey)}
		}
		agreed, err := e.ask(ctx, runner, s, strategies)
		if err != nil {
			return nil, err
		}
		for _, strategy := range strategies {
			next := side{versus.Side{Name: sideName(s.Name, strategy), Options: agreed.Agreed(e.options(s, strategy))}, folderName(s.Name, strategy), s.Name}
			seen[next.folder]++
			if n := seen[next.folder]; n > 1 {
				next.Name += fmt.Sprintf(" (%d)", n)
				next.folder += fmt.Sprint("-", n)
			}
			all = append(all, next)
		}
	}
	if relative := lists.Find(e.Gates, func(g *compare.Gate) bool { return g.Relative }); relative != nil && len(all) == 1 {
		return nil, app.Usagef("--gate %q: a relative limit needs a second system or strategy to compare with", relative.Text)
	}
	return all, nil
}

// comparison returns the prepared comparison of the sides for one size.
func (e *Experiment) comparison(runner *run.Runner, sides []side, size shape) (*versus.Experiment, error) {
	workload := size.workload()
	part := &versus.Part{Label: size.label(), Subjects: map[string]versus.Subject{}, Keep: func(dir string) error { return writeWorkload(dir, workload) }}
	part.Folder = func(side, repetition int) string {
		if e.Runs == 1 {
			return sides[side].folder + "-" + part.Label
		}
		return fmt.Sprintf("%s-%s-run%d", sides[side].folder, part.Label, repetition+1)
	}
	c := &versus.Experiment{
		Runs: e.Runs, Primary: migrationTime, Gates: e.Gates, UndecidedPasses: e.UndecidedPasses, GatesJudgeFirst: true,
		RepeatsMigration: true, UntilEvents: true, Part: part,
	}
	for _, s := range sides {
		s.Options.Given = workload
		part.Subjects[s.Name] = versus.Subject{System: s.system, Strategy: s.Options.Strategy}
		c.Sides = append(c.Sides, &s.Side)
	}
	versus.EqualThreads(c.Sides)
	_, err := c.Prepare(runner)
	return c, err
}

var migrationTime, _ = compare.MetricNamed("migration")

// largest returns the size with the most keys.
func (e *Experiment) largest() shape {
	return slices.MaxFunc(e.shapes, func(a, b shape) int { return cmp.Compare(a.keys, b.keys) })
}

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, runner *experiment.Runner) (outline experiment.Outline, err error) {
	sides, err := e.sides(ctx, runner.Runner)
	if err != nil {
		return outline, err
	}
	comparison, err := e.comparison(runner.Runner, sides, e.largest())
	if err != nil {
		return outline, err
	}
	if outline, err = comparison.Outline(ctx, runner); err != nil {
		return outline, err
	}
	all, err := e.allRuns(ctx, runner, sides)
	outline.Length = all.Length
	outline.Schedule = fmt.Sprintf("Each system and strategy gets %s, of which the largest is shown. A run ends soon after its slots have moved, "+
		"so the time of its measurement is only an estimate. The slots of an existing cluster then move back.", human.Counted(e.Runs*len(e.shapes), "run"))
	return outline, err
}

// allRuns returns the outline of the runs of all sizes on existing servers. The time of a local
// system depends only on the speed that is to be measured.
func (e *Experiment) allRuns(ctx context.Context, runner *experiment.Runner, sides []side) (all experiment.Outline, err error) {
	existing := slices.DeleteFunc(slices.Clone(sides), func(s side) bool { return !s.Options.System.Attached() })
	if len(existing) < len(sides) {
		all.Length.Untimed = []string{"runs on local systems"}
	}
	for _, s := range existing {
		for _, size := range e.shapes {
			s.Options.Given = size.workload()
			statement, err := runner.DryRun(ctx, experiment.RunSpec{Options: s.Options, UntilEvents: true, MigrateForP99: true})
			if err != nil {
				return all, fmt.Errorf("system %s: %w", s.Name, err)
			}
			all.Add(s.Name, e.Runs, statement)
		}
	}
	return all, nil
}

// ask asks the user once for all runs on a target, with the figures of the largest. It
// returns the question to which the user has agreed.
func (e *Experiment) ask(ctx context.Context, runner *run.Runner, s System, strategies []string) (run.Question, error) {
	riskiest := max(0, slices.Index(strategies, string(targets.KeyByKey)))
	options := e.options(s, strategies[riskiest])
	if e.Confirm == nil || !options.System.Attached() {
		return run.Question{}, nil
	}
	options.Given = e.largest().workload()
	setup, err := runner.Prepare(options, time.Now())
	if err != nil {
		return run.Question{}, err
	}
	question, err := setup.Question(ctx)
	if err != nil || question.Parts == nil {
		return question, err
	}
	return question, e.Confirm(ctx, run.Wording(question)+" Each run lasts until its slots have moved.")
}

// options returns the options of the runs on a system, without a workload.
func (e *Experiment) options(s System, strategy string) run.Options {
	options := run.Options{System: e.system(s.Target), Rate: new(e.Rate), PauseProbes: e.PauseProbes}
	options.PreloadRate = e.PreloadRate
	if options.System.Attached() {
		options.AllowData = e.AllowData
		options.AllowEviction = e.AllowEviction
		options.AllowLostWrites = e.AllowLostWrites
	}
	_ = s.Change(&options) // check has reported its error
	options.Strategy = cmp.Or(options.Strategy, strategy)
	return options
}

// folderName returns how the folders of a system's runs with a strategy begin.
func folderName(name, strategy string) string {
	const most = 150 // of a name, which may have long paths
	name = rundir.FileName(shell.WithoutSecret(name))
	return name[max(0, len(name)-most):] + "-" + strategy
}

// sideName returns the name of a system with its strategy, unless it has that flag already.
func sideName(system, strategy string) string {
	if strategy == "" || strings.Contains(system, "--strategy") {
		return system
	}
	return system + " --strategy " + strategy
}

// system returns the options of a target, without those that do not apply to it.
func (e *Experiment) system(target string) system.Options {
	o := system.Options{Target: target}
	if o.Attached() {
		o.AdminOffset = e.AdminOffset
		o.Credentials = e.Credentials.Beside(target)
	} else {
		o.Nodes = e.Nodes
		o.Replicas = e.Replicas
		o.ServerArgs = e.ServerArgs
	}
	if o.Product().Installed() {
		o.Binary = e.Binary
	}
	return o
}

// strategiesOf returns the migration strategies to measure on a target: those
// the user gave, or else all that the target supports.
func (e *Experiment) strategiesOf(ctx context.Context, s System) ([]string, error) {
	own := e.options(s, "")
	if own.Strategy != "" {
		return []string{own.Strategy}, nil
	}
	if len(e.Strategies) > 0 {
		return e.Strategies, nil
	}
	options := own.System
	options.Atomic = true // needed for the target to report whether it supports atomic migrations
	about, err := options.Preview(ctx)
	if err != nil {
		return nil, err
	}
	if !about.Can.Migrate || len(about.Can.Strategies) == 0 {
		why := cmp.Or(about.Can.Cannot["migrate"], about.Product+" "+about.Mode)
		return nil, fmt.Errorf("cannot migrate slots: %s: %w", why, targets.ErrUnsupported)
	}
	return lists.Map(about.Can.Strategies, func(s targets.Strategy) string { return string(s) }), nil
}
