package reshardings

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
	"slotbench/targets/admin"
)

// firstMoveLimit is the longest wait for a balancer to begin a move.
const firstMoveLimit = 3 * time.Minute

// The limits that a trial checks.
const (
	maxImbalance = 1.05 // the bytes of the largest node, divided by the mean
	maxSlowdown  = 1.5  // latency of the load while slots move, divided by its latency in the pauses
)

// apply returns the command line of analyze balance --apply with more flags.
func (c *balanceCluster) apply(more ...string) []string {
	if c.server == onDragonfly { // the keys of the trial are an application's
		more = append([]string{"--allow-lost-writes"}, more...)
	}
	return slices.Concat([]string{c.analyze, "balance", c.URL(), "--apply", "--log", c.log}, more, strings.Fields(c.flags))
}

// balanceReport holds the fields of the balancer's report that the trial uses.
type balanceReport struct {
	Before struct {
		Imbalance map[string]float64 `json:"max_over_target"`
	} `json:"before"`
	Floors []struct {
		Imbalance float64 `json:"max_over_target"`
	} `json:"floors"`
	Applied struct {
		Slots   int     `json:"slots_moved"`
		Bytes   float64 `json:"bytes_moved"`
		Seconds float64 `json:"seconds"`
	} `json:"applied"`
}

// balanceRounds holds the node weights for three runs of the balancer. They
// make the cluster even, uneven, and even again. Between the runs are pauses in
// which no slot moves. If other programs slow the machine down for a while,
// both runs and pauses are affected.
var balanceRounds = []string{"1,1,1", "4,1,1", "1,1,1"}

// balanceInRounds runs the balancer once for each of balanceRounds. It compares
// the load's latency during these runs with its latency in the pauses.
func (c *balanceCluster) balanceInRounds(ctx context.Context, l *ledger.Load) error {
	var first, last balanceReport
	var resting, moving []time.Duration
	for i, weights := range balanceRounds {
		if err := await.Pause(ctx, c.before); err != nil {
			return err
		}
		resting = append(resting, l.Latencies()...)
		var r balanceReport
		if _, err := trial.RunJSON(ctx, &r, c.apply("--max-latency", "150%", "--format", "json", "--weights", weights)...); err != nil {
			return err
		}
		moving = append(moving, l.Latencies()...)
		fmt.Printf("weights %s: %d slots with %.0f MB in %.1f s\n", weights, r.Applied.Slots, r.Applied.Bytes/1e6, r.Applied.Seconds)
		if i == 0 {
			first = r
		}
	}
	_ = l.Stop() // Check returns its error
	if _, err := trial.RunJSON(ctx, &last, c.analyze, "balance", c.URL(), "--sample", "1", "--format", "json"); err != nil {
		return err
	}
	after := last.Before.Imbalance["bytes"]
	floor := 1.0
	for _, f := range first.Floors {
		floor = max(floor, f.Imbalance)
	}
	before := trial.Percentile(resting, 99)
	during := trial.Percentile(moving, 99)
	slower := float64(during) / float64(before)
	fmt.Printf("max/mean by bytes: %.3f before, %.3f after (floor %.3f)\n", first.Before.Imbalance["bytes"], after, floor)
	fmt.Printf("99th percentile of the load: %.2f ms without moves, %.2f ms during moves, which is %.2f times as long\n", before.Seconds()*1e3, during.Seconds()*1e3, slower)
	var faults []error
	if after > max(maxImbalance, floor*maxImbalance) {
		faults = append(faults, fmt.Errorf("max/mean is %.3f, want %.2f or the floor", after, maxImbalance))
	}
	if slower > maxSlowdown {
		faults = append(faults, fmt.Errorf("requests were %.2f times slower, want at most %.1f", slower, maxSlowdown))
	}
	return errors.Join(append(faults, c.checkWhole(ctx))...)
}

// balanceWithKills kills the balancer again and again, and lets the last run
// finish. It delays every other kill until the balancer has
// begun to move slots. Otherwise, most kills would come while the balancer
// is still reading the slot sizes.
func (c *balanceCluster) balanceWithKills(ctx context.Context) error {
	const longest, longestMoving = 5 * time.Second, 2 * time.Second
	fmt.Println("seed:", c.seed)
	random := rand.New(rand.NewPCG(uint64(c.seed), 0))
	weights := []string{"5,1,1", "1,5,1", "1,1,5"}
	for i := range c.kill {
		size := trial.FileSize(c.log)
		line := c.apply("--max-latency", "off", "--max-rate", "20mb", "--weights", weights[i%len(weights)])
		balancer, err := trial.Start(ctx, line[0], line[1:]...)
		if err != nil {
			return err
		}
		if c.server == onDragonfly {
			if err := c.killIn(ctx, balancer, killStates[i%len(killStates)]); err != nil {
				return err
			}
			continue
		}
		wait := trial.RandomDuration(random, longest)
		if i%2 == 1 {
			wait = trial.RandomDuration(random, longestMoving)
			_ = balancer.AwaitLogged(ctx, firstMoveLimit, c.log, size, `"event"`) // it may end without a move
		}
		balancer.EndsWithin(ctx, wait)
		balancer.Kill()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if _, err := trial.Run(ctx, c.apply("--max-latency", "off")...); err != nil {
		return fmt.Errorf("after the last kill: %w", err)
	}
	return c.checkWhole(ctx)
}

// checkWhole checks that the cluster is whole, and that the audit log records
// the end of every step that was begun.
func (c *balanceCluster) checkWhole(ctx context.Context) error {
	if err := trial.Await(ctx, agreeLimit, c.Whole); err != nil {
		return err
	}
	text, err := os.ReadFile(c.log)
	if err != nil {
		return err
	}
	left, size, err := admin.ReadMoveLog(strings.NewReader(string(text)))
	if err != nil {
		return err
	}
	count := func(e admin.MoveEvent) int { return strings.Count(string(text), fmt.Sprintf(`{"event":%q`, e)) }
	fmt.Printf("no slot is open; the log has %d starts, %d steps and %d moved slots; slots that a killed balancer had left half moved were closed %d times\n",
		count(admin.EventBegin), count(admin.EventMove), count(admin.EventMoved), count(admin.EventClosed))
	if len(left.Steps) > 0 || size != int64(len(text)) {
		return errors.New("the log is not complete")
	}
	if c.server == onDragonfly {
		return c.checkDragonfly()
	}
	return nil
}
