package engine

import (
	"context"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/redis/product"
)

// Some servers start their I/O threads one by one, and only under load. This file gives them the time.

func (e *engine) ioThreads() int { return product.IOThreadsIn(e.target.About.Settings) }

// threadRamp returns how long the target needs under load to start all its I/O threads.
func (e *engine) threadRamp() time.Duration {
	return product.Named(e.target.About.Product).ThreadRamp(e.ioThreads())
}

// warmupRamp returns by how much the warm-up grows for that. One that the user has chosen stands.
func (e *engine) warmupRamp() time.Duration {
	if !e.ChoosesWarmup || e.Warmup == 0 || e.Participant != nil || len(e.Phases) > 0 {
		return 0
	}
	return e.threadRamp()
}

// rampsInSearch is the most calls of startThreads in a search for the peak.
const rampsInSearch = 2

// searchSteadily chooses the connections of a target that has started its threads. More
// connections may start more threads, so these get their time too.
func (p *peakSearch) searchSteadily(ctx context.Context) error {
	first := p.shape.connections
	if err := p.startThreads(ctx); err != nil {
		return err
	}
	if err := p.chooseConnections(ctx); err != nil || p.shape.connections == first {
		return err
	}
	return p.startThreads(ctx)
}

// startThreads saturates the target for as long as it needs to start its I/O threads.
func (p *peakSearch) startThreads(ctx context.Context) error {
	if p.threadRamp() == 0 {
		return nil
	}
	p.connect(ctx, p.shape.connections)
	load := p.nextLoad(p.shape.connections)
	_, _, err := p.sendClosed(ctx, progress.Probing, load, p.threadRamp(), sinks.NewCounter(p.driver.Workers()))
	return err
}
