// Package sweep is the experiment that measures systems under several values of up to
// three settings, and says how a metric depends on them.
//
//	systems × values ──▶ points ──rounds──▶ runs ──analyse──▶ Result ──▶ answer, curves
//
// In each round every point has one run, on newly launched servers and with the
// round's seed. If all points can be up at the same time, they are loaded in short
// turns, as in package versus; otherwise their runs follow each other in a random
// order. Either way, drift does not become a slope, and the rounds are the units
// from which intervals come. Their number is fixed, so no interval is bent by the
// decision to stop.
//
// The answer rests only on points that neither loadgen nor the machine limited. A
// point whose run fails is left out with its reason.
package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// The defaults of a sweep.
const (
	DefaultRounds   = 8
	DefaultDuration = time.Second // of a point in a round
	// DefaultWaits is the duration of a point in mean wait times, if that is longer. It lets
	// the queue build up for up to twice as many users as a server can serve.
	DefaultWaits = 2 * assess.SettlingCycles
	// DefaultTurn is longer than in a comparison, since a sweep often has deep
	// pipelines or large values, whose answers take some milliseconds.
	DefaultTurn = 50 * time.Millisecond
	// DefaultWarmup precedes a whole run. Turns have their own.
	DefaultWarmup = 500 * time.Millisecond
)

// The limits of a sweep.
const (
	MaxSettings = 3
	MaxPoints   = 256
	MaxRounds   = 100
	// More points or servers than these are not launched at the same time.
	maxPointsTogether  = 24
	maxServersTogether = 48
)

// Experiment describes a sweep.
type Experiment struct {
	Systems []string  // their names
	Varied  []Setting // the first is the x axis
	// Options returns the run of a system, given a value for each varied setting. besideReplicas is
	// as in system.Options.
	Options func(system int, values []string, besideReplicas bool) (run.Options, error)
	Out     string // the folder that the user has named, which may hold the sweep's beginning; or ""
	Rounds  int
	Turn    *time.Duration // nil: DefaultTurn, or whatever suits the points; 0: whole runs
	Primary *assess.Metric // nil: throughput of closed loops, p99 of open ones
	// Parse returns the sweep that a stored command line describes, without preparing it.
	Parse func(command []string) (*Experiment, error)

	points []*point
	plan   journal // without runs
}

// point is one system under one value of each setting.
type point struct {
	versus.Side
	setup       *run.Setup
	besidesLoad time.Duration // of each run on an existing server; set by outline
	lossRefusal error         // its migrations need --allow-lost-writes; set by outline
}

// Prepare implements experiment.Experiment.
func (e *Experiment) Prepare(runner *run.Runner) (name string, err error) {
	if err := e.check(); err != nil {
		return "", err
	}
	e.plan = journal{Schema: schema, Systems: e.Systems, Varied: e.Varied, Rounds: e.Rounds, Defaults: defaultsFor(e.Out)}
	if err := e.choosePoints(); err != nil {
		return "", err
	}
	sides := lists.Map(e.points, func(p *point) *versus.Side { return &p.Side })
	versus.Align(sides, true)
	for _, p := range e.points {
		if err := p.prepare(runner); err != nil {
			return "", fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	if err := e.chooseDuration(runner); err != nil {
		return "", err
	}
	versus.EqualPriority(sides, e.setups())
	if err := e.chooseMetric(); err != nil {
		return "", err
	}
	if err := e.chooseTurns(); err != nil {
		return "", err
	}
	e.plan.Files = e.fileDigests()
	e.plan.WorkloadKeys = e.points[0].setup.Plan.WorkloadKeys
	e.plan.Identity, err = e.identity()
	return "sweep-" + e.Varied[0].Name, err
}

func (e *Experiment) check() error {
	switch {
	case len(e.Varied) == 0:
		return app.Usagef("sweep wants a setting and its values, as in --vary pipeline=1,4,16,64")
	case len(e.Varied) > MaxSettings:
		return app.Usagef("--vary is given %d times: want at most three settings at a time", len(e.Varied))
	case e.Rounds < 1 || e.Rounds > MaxRounds:
		return app.Usagef("--runs %d: want 1 to %d; intervals need %d", e.Rounds, MaxRounds, compare.MinRuns)
	}
	for _, same := range lists.GroupBy(e.Varied, func(s Setting) string { return s.Name }) {
		if len(same) > 1 {
			return app.Usagef("--vary %s is given twice: list all its values at once", same[0].Name)
		}
	}
	if points := pointCount(e.Systems, e.Varied); points > MaxPoints {
		return app.Usagef("the sweep has %d points, more than %d: leave out values or systems", points, MaxPoints)
	}
	return nil
}

// prepare checks the point's options.
func (p *point) prepare(runner *run.Runner) (err error) {
	if p.setup, err = runner.Prepare(p.Options, time.Now()); err != nil {
		return err
	}
	if p.setup.ProbesRate() {
		return app.Usagef("an open loop needs --rate, so that all points get the same load")
	}
	return nil
}

// warmup returns the warm-up of the point's whole runs.
func (p *point) warmup() *time.Duration {
	if p.Options.Warmup == nil && len(p.setup.Plan.Phases) == 0 && !p.setup.Plan.SelfTimed {
		return new(DefaultWarmup)
	}
	return p.Options.Warmup
}

// isSteady reports whether the load is the same throughout, and ends by the clock.
func (p *point) isSteady() bool {
	c := &p.setup.Plan.Config
	return c.Migrate == 0 && len(c.Events) == 0 && len(c.Phases) == 0 && c.Requests == 0 && !c.SelfTimed
}

func (p *point) isClosed() bool { return p.setup.Plan.Closed() && len(p.setup.Plan.Phases) == 0 }

// servers returns the number of servers that the point launches.
func (p *point) servers() int {
	if s := &p.setup.System; !s.Attached() {
		return s.Nodes * (1 + s.Replicas)
	}
	return 0
}

func (e *Experiment) chooseMetric() error {
	first := e.points[0]
	if i := slices.IndexFunc(e.points, func(p *point) bool { return p.isClosed() != first.isClosed() }); i >= 0 {
		return app.Usagef("only one of %s and %s is a closed loop, so they cannot lie on one curve: sweep each kind of load on its own",
			first.Name, e.points[i].Name)
	}
	switch {
	case e.Primary != nil:
		e.plan.Metric = e.Primary.Name
	case first.isClosed() && !first.setup.Plan.Wait.IsSet():
		e.plan.Metric = throughput
	default:
		e.plan.Metric = p99
	}
	return nil
}

// chooseTurns decides whether the points take turns.
func (e *Experiment) chooseTurns() error {
	turn := lists.ValueOr(e.Turn, DefaultTurn)
	if turn == 0 {
		return nil
	}
	if turn < interleave.MinLength || turn > interleave.MaxLength {
		return app.Usagef("--turns %s: want %s to %s, or 0 for whole runs", turn, interleave.MinLength, interleave.MaxLength)
	}
	switch why := e.whyNoTurns(); {
	case why == "":
		e.plan.setTurn(turn, "")
	case e.Turn != nil:
		return app.Usagef("--turns %s: the points cannot be interleaved, because %s; leave out --turns", turn, why)
	default:
		e.plan.setTurn(0, why)
	}
	return nil
}

// whyNoTurns returns why the points cannot be up at the same time and take turns, or "".
func (e *Experiment) whyNoTurns() string {
	var launched []*engine.Plan
	attached := map[string]bool{}
	for _, p := range e.points {
		target := fmt.Sprint(p.setup.System.Hosts())
		switch {
		case !p.isSteady():
			return "events, phases and a number of requests need whole runs"
		case p.setup.WhyNoTurns() != "":
			return p.setup.WhyNoTurns()
		case p.Options.Warmup != nil, p.Options.Duration != e.points[0].Options.Duration:
			return "runs with a warm-up or a duration of their own cannot be split"
		case p.setup.Agents.Shared(), p.Options.Metrics != "":
			return "agents and --metrics serve one run at a time"
		case e.Turn == nil && p.setup.System.ThreadRamp() > 0:
			return versus.AdaptsToLoad(p.Name)
		case !p.setup.System.Attached():
			launched = append(launched, &p.setup.Plan)
		case attached[target]:
			return "an existing server holds the keys of one run at a time"
		default:
			attached[target] = true
		}
	}
	if len(e.points) > maxPointsTogether || lists.SumOf(e.points, (*point).servers) > maxServersTogether {
		return fmt.Sprintf("at most %d points and %d servers can run together", maxPointsTogether, maxServersTogether)
	}
	if engine.CheckTogether(launched) != nil {
		return "this machine has not enough memory for all points together"
	}
	return ""
}

// Rough times for launching and filling servers, for the estimate.
const (
	serverLaunch  = 150 * time.Millisecond
	clusterLaunch = 2500 * time.Millisecond // until the nodes agree
)

// loadLength returns how long the measured load of a run takes, or 0 if that depends on the server's speed.
func (p *point) loadLength() time.Duration {
	c := &p.setup.Plan.Config
	switch {
	case c.Requests == 0:
		return cmp.Or(p.Options.Duration, c.Duration, engine.DefaultDuration)
	case c.Rate <= 0:
		return 0
	}
	counted := time.Duration(float64(c.Requests) / c.Rate * float64(time.Second))
	return min(counted, cmp.Or(c.Duration, counted))
}

// roundLength estimates how long a round takes, without the loads whose length is unknown.
func (e *Experiment) roundLength(inTurns bool) (length time.Duration) {
	var together time.Duration
	for _, p := range e.points {
		length += p.loadLength()
		if p.setup.Plan.SkippedWarmup == 0 {
			length += lists.ValueOr(p.Options.Warmup, DefaultWarmup)
		}
		if !inTurns && p.Options.Warmup == nil {
			length += p.setup.System.ThreadRamp()
		}
		length += time.Duration(p.servers()) * serverLaunch
		around := p.besidesLoad
		if p.servers() >= 2 && !p.setup.System.LaunchesStandalone() {
			around += clusterLaunch
		}
		if inTurns {
			together = max(together, around)
		} else {
			length += around
		}
	}
	return length + together
}
