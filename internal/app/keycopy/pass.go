package keycopy

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// readStale makes the target equal to the source in the stale slots. flushed
// reports whether a command has emptied the source.
func (c *copying) readStale(ctx context.Context, from Source, flushed bool) (err error) {
	slots := c.stale
	c.stale = SlotSet{}
	c.Slots = slots.filter(c.wanted)
	defer func() {
		c.Slots = c.wanted
		c.wentBack = nil
		if err != nil {
			c.stale = c.stale.with(slots)
		}
	}()
	if err := c.checkPersistence(ctx); errors.Is(err, nodes.ErrCannotSave) && !c.DryRun { // the pass deals with silent nodes
		return err
	}
	c.verified = nil
	c.owned.startReading(slots)
	if err := c.recallValues(); err != nil {
		return err
	}
	if _, err := c.deleteReappeared(ctx); err != nil { // or they would pass for keys of the target's own
		return err
	}
	if err := c.pass(ctx, from, c.write); err != nil {
		return err
	}
	if err := c.tidy(ctx, from, flushed); err != nil || c.DryRun {
		return err
	}
	revived, err := c.deleteReappeared(ctx)
	if err != nil {
		return err
	}
	var doubted SlotSet
	for _, name := range revived {
		c.back.add(name)
		doubted.add(slot.Of(name))
	}
	settled := slots.except(c.stale).except(c.owned.leftSlots())
	c.source.resolve(settled)
	c.target.resolve(settled.except(doubted))
	return c.logLineages()
}

// rereadStale reads the stale slots again, after either side may have lost keys.
func (c *copying) rereadStale(ctx context.Context, from Source) error {
	count := c.count
	c.count = new(Progress)
	defer func() {
		count.Rewritten.Add(c.count.Keys.Load() + c.count.Again.Load() + c.count.Rewritten.Load())
		count.addLosses(c.count)
		c.count = count
	}()
	return c.readStale(ctx, from, false)
}

// forReading returns the state for a pass that writes nothing, and that the summary does not count.
func (c *copying) forReading() *copying {
	return &copying{Options: c.Options, wanted: c.wanted, to: c.to, pace: c.pace, owned: c.owned, clocks: c.clocks,
		count: new(Progress), throttle: c.throttle, runs: c.runs, relative: c.relative, sourceRooms: c.sourceRooms}
}

// pass reads the source once. For each target node, several goroutines call
// serve to handle that node's batches.
func (c *copying) pass(ctx context.Context, from Source, serve func(ctx context.Context, node int) error) error {
	work, working := errgroup.WithContext(ctx)
	c.free = make(chan *batch, 2*linksPerNode*len(c.to.nodes()))
	c.batches = make([]chan *batch, len(c.to.nodes()))
	for i := range c.batches {
		c.batches[i] = make(chan *batch, 1)
		for range linksPerNode {
			work.Go(func() error { return serve(working, i) })
		}
	}
	work.Go(func() error {
		err := from.read(working, c)
		for _, batches := range c.batches {
			close(batches)
		}
		return err
	})
	if err := work.Wait(); err != nil {
		return err
	}
	return context.Cause(ctx) // if ctx has ended, batches were discarded
}

// serve calls take with each of a node's batches and a connection to the node,
// until there are no more batches.
func (c *copying) serve(ctx context.Context, node int, take func(l *link, b *batch) error) (err error) {
	var l *link
	defer func() {
		if l != nil {
			c.to.done(l, err)
		}
	}()
	for b := range c.batches[node] {
		if ctx.Err() != nil {
			continue // discard batches until the readers detect the error
		}
		if l == nil {
			if l, err = c.to.link(ctx, c.to.nodes()[node].Addr()); err != nil {
				return err
			}
		}
		if err = take(l, b); err != nil {
			return err
		}
		c.recycle(b)
	}
	return nil
}
