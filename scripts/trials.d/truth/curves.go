package truth

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	searched "slotbench/internal/app/experiment/capacity"
	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

// curveTolerance is how far a point of a curve may lie from the truth, as a share.
const curveTolerance = 0.05

// curveCheck holds one kind of curve against its truth.
type curveCheck struct {
	name  string
	check func(bench, context.Context) error
}

var curveChecks = []curveCheck{{"delay", bench.sweepDelay}, {"limit", bench.markLimit}, {"versus", bench.sweepAgainstVersus}}

func curveNames() []string {
	return lists.Map(curveChecks, func(c curveCheck) string { return c.name })
}

// checkCurves makes the checks that a list names, one after the other.
func (b bench) checkCurves(ctx context.Context, list string) (failed error) {
	names := strings.Split(list, ",")
	if list == "all" {
		names = curveNames()
	}
	for _, name := range names {
		if !slices.Contains(curveNames(), name) {
			return fmt.Errorf("-curves %q: want all, or some of %v: %w", name, curveNames(), trial.ErrUsage)
		}
	}
	for _, c := range curveChecks {
		if slices.Contains(names, c.name) {
			failed = errors.Join(failed, c.check(b, ctx))
		}
	}
	return failed
}

// ask runs loadgen with a new folder, and reads its JSON.
func (b bench) ask(ctx context.Context, into any, name string, args ...string) (trial.Result, error) {
	out, err := os.MkdirTemp(b.dir, name+"-")
	if err != nil {
		return trial.Result{}, err
	}
	fmt.Fprintln(os.Stderr, "loadgen", strings.Join(args, " "))
	program := []string{b.loadgen}
	if b.machine != "" {
		program = []string{"env", b.machine, b.loadgen}
	}
	return trial.RunJSON(ctx, into, slices.Concat(program, args, []string{"--format", "json", "--out", out})...)
}

// askBehind is like ask, for a command whose system is a server behind the proxy.
func (b bench) askBehind(ctx context.Context, planted behaviour, into any, command string, args ...string) error {
	server, err := trial.Serve(ctx, b.server, nil)
	if err != nil {
		return err
	}
	defer server.Close()
	p, err := startProxy(server.Addr, planted)
	if err != nil {
		return err
	}
	defer p.close()
	common := []string{command, "redis://" + p.addr(), "--workload", b.workloadFile(), "--spin", "off"}
	_, err = b.ask(ctx, into, command, append(common, args...)...)
	return err
}

// near prints a figure beside its truth, and returns an error if they are too far apart.
func near(what string, got, truth, tolerance float64) error {
	line := fmt.Sprintf("%s: %.6g, and should be %.6g (%+.1f %%, tolerated %.1f %%)", what, got, truth, 100*(got/truth-1), 100*tolerance)
	fmt.Println(line)
	if !(math.Abs(got/truth-1) <= tolerance) {
		return errors.New(line)
	}
	return nil
}

// sweepDelay sweeps the pipeline behind a fixed delay. By Little's law, the
// throughput is the number of requests in flight divided by the delay.
func (b bench) sweepDelay(ctx context.Context) (failed error) {
	const connections = 4
	var found sweep.Result
	err := b.askBehind(ctx, behaviour{delay: distance}, &found, "sweep",
		"--vary", "pipeline=1,4,16,64", "--connections", fmt.Sprint(connections), "--runs", "5", "--duration", "4s")
	if err != nil {
		return err
	}
	fmt.Println(strings.Join(found.Answer, "\n"))
	for _, p := range found.Curves[0].Points {
		depth, _ := strconv.ParseFloat(p.Value, 64) // they are the numbers above
		truth := connections * depth / distance.Seconds()
		failed = errors.Join(failed, near("throughput at pipeline "+p.Value, p.Figures["throughput"].Value, truth, curveTolerance))
	}
	return failed
}

// markLimit searches the capacity behind a rate limit. Requests arrive evenly, so
// no queue forms below the limit. The curve must stay flat there, and turn up beyond.
func (b bench) markLimit(ctx context.Context) error {
	const limit, objective = 2000, 50 * time.Millisecond
	var found searched.Record
	err := b.askBehind(ctx, behaviour{limit: limit}, &found, "capacity", "--slo", "p99<"+objective.String(), "--arrival", "constant")
	if err != nil {
		return err
	}
	failed := near("capacity", found.Idle.PerSec, limit, curveTolerance)
	for _, t := range found.Curve {
		if share := t.RatePerSec / limit; math.Abs(share-1) > curveTolerance && t.Passed != (share < 1) {
			failed = errors.Join(failed, fmt.Errorf("the curve has a p99 of %.0f µs at %.0f/s", t.Response.P99, t.RatePerSec))
		}
	}
	if len(found.Curve) == 0 {
		return errors.Join(failed, errors.New("the capacity has no curve"))
	}
	return failed
}

// sweepAgainstVersus times the first example of sweep, and compares the systems
// again at each of its points. Two ratios agree if they are no further apart than
// their intervals explain, or than curveTolerance.
func (b bench) sweepAgainstVersus(ctx context.Context) (failed error) {
	const limit = 3 * time.Minute
	var found sweep.Result
	ran, err := b.ask(ctx, &found, "sweep", "sweep", "local:redis", "local:valkey", "--vary", "pipeline=1,4,16,64")
	if err != nil {
		return err
	}
	fmt.Printf("%s\nthe sweep took %s\n", strings.Join(found.Answer, "\n"), ran.Wall.Round(time.Second))
	if ran.Wall > limit {
		failed = fmt.Errorf("the sweep took longer than %s", limit)
	}
	for i, p := range found.Curves[1].Points {
		var c compare.Comparison
		if _, err := b.ask(ctx, &c, "versus", "versus", "local:redis", "local:valkey", "--pipeline", p.Value); err != nil {
			return errors.Join(failed, err)
		}
		change := c.Against[0].Primary()
		if p.Against == nil || p.Against.Interval == nil || change.Interval == nil {
			return errors.Join(failed, fmt.Errorf("pipeline %s has no interval", p.Value))
		}
		arm := func(i *gate.Interval) float64 { return math.Sqrt(i.High/i.Low) - 1 }
		tolerance := max(curveTolerance, math.Hypot(arm(p.Against.Interval), arm(change.Interval)))
		failed = errors.Join(failed, near("valkey over redis at pipeline "+p.Value, p.Against.Value, change.Ratio, tolerance))
		for k, curve := range found.Curves { // the machine's speed changes between commands, so these only inform
			fmt.Printf("  %s: %.0f/s, and %.0f/s in versus\n",
				curve.Name, curve.Points[i].Figures["throughput"].Value, c.Sides[k].Figure("throughput").Center)
		}
	}
	return failed
}
