package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
)

// drawnSeconds is the length of each drawn load.
const drawnSeconds = 5.0

// drawnSystem is a queue with one server, behind a network. Its times are in seconds.
type drawnSystem struct{ perSec, distance, stall float64 }

func drawSystem(random *rand.Rand) drawnSystem {
	s := drawnSystem{perSec: float64(200 + random.IntN(800))}
	if random.IntN(3) > 0 {
		s.distance = 0.15 * random.Float64()
	}
	if random.IntN(3) == 0 {
		s.stall = 0.2 + 0.6*random.Float64()
	}
	return s
}

func (s drawnSystem) plants() []plant {
	seconds := func(x float64) time.Duration { return time.Duration(x * 1e9) }
	return []plant{limit(int(s.perSec)), distance(seconds(s.distance)), stall(2*time.Second, seconds(s.stall))}
}

// latency returns a percentile of even arrivals that use a share of the server. The backlog of a
// stall shrinks by the rest.
func (s drawnSystem) latency(percentile, used float64) float64 {
	return s.distance + 1/s.perSec + max(0, s.stall-(1-percentile)*drawnSeconds*(1-used))
}

// trueRange holds the values that a metric may be said to have.
type trueRange struct{ low, high float64 }

func is(x float64) trueRange { return trueRange{x, x} }

// drawLoad returns the flags of one of five kinds of loads, and what is true under it.
func (s drawnSystem) drawLoad(kind int, random *rand.Rand) (flags string, truth map[string]trueRange) {
	working := 1 - s.stall/drawnSeconds
	switch kind {
	case 0:
		truth = map[string]trueRange{"throughput": is(s.perSec)}
		if s.stall == 0 { // otherwise it may fall into the search for the peak, or into the measurement
			truth["p99"] = is(s.latency(0.99, 0.5))
		}
		return "--arrival constant", truth
	case 1:
		used := 0.2 + 0.4*random.Float64()
		return fmt.Sprintf("--arrival constant --rate %.0f", used*s.perSec),
			map[string]trueRange{"throughput": is(used * s.perSec), "p50": is(s.latency(0.5, used)), "p99": is(s.latency(0.99, used))}
	case 2: // the backlog grows for ever
		return fmt.Sprintf("--rate %.0f", (1.2+0.4*random.Float64())*s.perSec),
			map[string]trueRange{"throughput": is(working * s.perSec), "p99": {10 * drawnSeconds, math.Inf(1)}}
	case 3:
		return "--rate 0", map[string]trueRange{"throughput": is(working * s.perSec), "p99": {s.latency(0.99, 0), math.Inf(1)}}
	}
	clients := 4 + random.IntN(60)
	perSec := min(s.perSec, float64(clients)/(s.distance+1/s.perSec))
	return fmt.Sprint("--rate 0 -c ", clients), map[string]trueRange{"throughput": is(working * perSec)}
}

// gateTally counts the gates that decided.
type gateTally struct{ decided, all int }

// check runs a line with gates, and fails if one has the opposite of its true outcome.
func (n *gateTally) check(t *testing.T, on systems, line string, holds map[string]bool) {
	var gates []string
	for text := range holds {
		gates = append(gates, text)
	}
	s := simulate(t, on.open, line+" --quiet --format csv-gates -w uniform --keys 30", gateFlags(gates)...)
	columns := s.columns()
	for i, text := range columns["gate"] {
		n.all++
		if outcome := columns["gate_outcome"][i]; outcome != gate.CannotTell {
			n.decided++
			if (outcome == gate.Held) != holds[text] {
				t.Errorf("%s is %s, at %s", text, outcome, columns["value"][i])
			}
		}
	}
}

func (n gateTally) demandNineOfTen(t *testing.T) {
	t.Logf("%d of %d gates decided", n.decided, n.all)
	if 10*n.decided < 9*n.all {
		t.Error("fewer than nine of ten gates decided")
	}
}

// gatesAround returns gates that the truth keeps or breaks by 10 %, with their true outcomes.
func gatesAround(truth map[string]trueRange) map[string]bool {
	holds := map[string]bool{}
	for metric, r := range truth {
		format, higher := "%s < %.6fs", !strings.HasPrefix(metric, "p")
		if higher {
			format = "%s > %.1f"
		}
		holds[fmt.Sprintf(format, metric, r.low/1.1)] = higher
		if !math.IsInf(r.high, 1) {
			holds[fmt.Sprintf(format, metric, r.high*1.1)] = !higher
		}
	}
	return holds
}

func TestGatesOfRunsAgreeWithTheTruth(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	var byDefault, others gateTally
	for seed := range 100 {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		s := drawSystem(random)
		flags, truth := s.drawLoad(seed%5, random)
		tally := &others
		if seed%5 == 0 {
			tally = &byDefault
		}
		t.Run(fmt.Sprintf("%d %+.3v", seed, s), func(t *testing.T) {
			line := fmt.Sprintf("run --duration %gs --warmup 300ms --migrate 0 --files=false %s", drawnSeconds, flags)
			tally.check(t, systems{sysA: s.plants()}, line, gatesAround(truth))
		})
	}
	byDefault.demandNineOfTen(t)
	t.Logf("with other loads, %d of %d", others.decided, others.all)
}

func TestGatesOfComparisonsAgreeWithTheTruth(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	lines := []string{
		"versus --duration 10s " + sysA + " " + sysB,
		"run --runs 5 --duration 1s --warmup 0s --migrate 0 --files=false --vs " + sysB,
	}
	var tally gateTally
	for seed := range 10 {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		a, b := drawSystem(random), drawSystem(random)
		a.stall, b.stall = 0, 0 // one would recur with each start
		above := func(factor float64) string {
			return fmt.Sprintf("throughput > %+.1f%%", 100*(factor*b.perSec/a.perSec-1))
		}
		t.Run(fmt.Sprintf("%d %+.3v %+.3v", seed, a, b), func(t *testing.T) {
			tally.check(t, systems{sysA: a.plants(), sysB: b.plants()}, lines[seed%2], map[string]bool{above(1 / 1.1): true, above(1.1): false})
		})
	}
	tally.demandNineOfTen(t)
}
