package preflight

import (
	"context"
	"fmt"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// maxGaugeStep is the largest number of requests between two readings of a Gauge.
const maxGaugeStep = 4096

// Gauge admits requests of unknown size in steps. A step has at most twice the
// requests of the step before it, and is expected to take at most half of the headroom.
type Gauge struct {
	memory     *Memory
	last       []serverinfo.Stats // at the beginning of the step
	step, left int
	perRequest []float64 // growth in the last complete step, by node
}

// NewGauge returns a Gauge for requests that are sent one at a time.
func (m *Memory) NewGauge() *Gauge {
	return &Gauge{memory: m, perRequest: make([]float64, len(m.measured))}
}

// Admit must be called before each request. It returns an error if the request may
// not fit.
func (g *Gauge) Admit(ctx context.Context) error {
	if g.left > 0 {
		g.left--
		return nil
	}
	stats, err := g.memory.stats(ctx)
	if err != nil {
		return fmt.Errorf("read the nodes' memory: %w", err)
	}
	next := float64(min(max(1, 2*g.step), maxGaugeStep))
	for i, node := range stats[:min(len(stats), len(g.last), len(g.perRequest))] {
		g.perRequest[i] = float64(max(0, node.UsedBytes-g.last[i].UsedBytes)) / float64(g.step)
		left, err := g.memory.roomOf(node).Left(0).Get()
		if err != nil || g.perRequest[i] == 0 || !g.memory.protects(node) {
			continue
		}
		if next = min(next, left/2/g.perRequest[i]); next < 1 {
			return fmt.Errorf("a request adds about %s to node %s, which has %s left (%s), so the run stopped: %s",
				human.Bytes(g.perRequest[i]), node.Addr, human.Bytes(max(0, left)), memoryfit.Of(node).AtLimit(), stoppedRemedy(node))
		}
	}
	g.last = stats
	g.step = int(next)
	g.left = g.step - 1
	return nil
}
