package command

import (
	"math"

	"slotbench/server/internal/store"
)

// sampled reports whether to time the next command. It returns true at random,
// on average for one command in n.
func (c *Context) sampled(n uint64) bool {
	c.sample = c.sample*6364136223846793005 + 1442695040888963407
	return c.sample < math.MaxUint64/n
}

// timingWeight returns the number of calls that the time of the next one stands
// for, or 0 if it need not be timed.
func (c *Context) timingWeight(cmd *Command, calls *CallStats) int64 {
	switch {
	case cmd.Flags&OffLoop != 0, cmd.First == 0 && cmd.Flags&Fast == 0, c.detached && c.mode == Direct: // it may be slow
		return 1
	case c.group.exact, c.latency.thresholdNanos.Load() != 0, calls.exact.calls.Load() < exactCalls:
		return 1
	case c.sampled(sampleEvery):
		return sampleEvery
	}
	return 0
}

// execute runs the handler of the command. Only some commands are timed, and
// each sample stands for several commands. For a timed command, execute returns
// the duration multiplied by that weight. For any other command, it returns 0.
func (c *Context) execute(cmd *Command) (nanos int64) {
	calls := &c.stats.calls[cmd.id]
	c.commands++
	weight := c.timingWeight(cmd, calls)
	if c.alert.Load()&(alertRecorded|alertPreserved) != 0 {
		c.prepare(cmd)
	}
	if weight > 0 {
		client, args := c.Client, c.Args
		start := c.Clock()
		cmd.run(c)
		nanos = c.Clock() - start
		c.group.since += nanos
		c.noteSlow(cmd, client, args, nanos)
		calls.addTimed(nanos, weight)
		c.noteLatency(cmd, nanos)
		nanos *= weight
	} else {
		cmd.run(c)
		c.group.add(cmd, c.Client, c.Args, nil, len(c.Out)-c.replyAt+c.bytesIn)
	}
	if alert := c.alert.Load(); alert&(alertRecorded|alertMonitored|alertStanding) != 0 {
		if alert&alertStanding != 0 && cmd.Flags&(Write|OffLoop) == Write {
			c.noteLocal()
		}
		if alert&alertRecorded != 0 {
			c.record(cmd)
		}
		if alert&alertMonitored != 0 {
			c.feedMonitors(cmd)
		}
	}
	calls.Calls.Add(1)
	if c.Failed {
		calls.Failed.Add(1)
	}
	c.Client.Last = cmd
	return nanos
}

// charge adds the cost of the command to the statistics of its slots. If it has
// several slots, each gets an equal share.
func (c *Context) charge(cmd *Command, nanos int64, replyBytes int) {
	share := int64(len(c.slots))
	if share == 0 {
		return
	}
	use := store.Use{CPUNanos: nanos, BytesIn: int64(c.bytesIn), BytesOut: int64(replyBytes)}
	switch {
	case cmd.Flags&Write != 0:
		use.Writes = int64(len(c.KeyPositions))
	case cmd.Flags&Pubsub == 0:
		use.Reads = int64(len(c.KeyPositions))
	}
	if share == 1 {
		c.Table.Charge(use)
		return
	}
	for i, locked := range c.slots {
		part := func(n int64) int64 { return n*(int64(i)+1)/share - n*int64(i)/share }
		locked.table.Charge(store.Use{
			Reads: part(use.Reads), Writes: part(use.Writes), CPUNanos: part(use.CPUNanos),
			BytesIn: part(use.BytesIn), BytesOut: part(use.BytesOut),
		})
	}
}

// Of the fast commands, one in sampleEvery is timed. Reading the clock takes
// about as long as running such a command. All other commands are timed.
const sampleEvery = 16

// The first exactCalls of a command are all timed, since they would give too few samples.
const exactCalls = 4 * sampleEvery
