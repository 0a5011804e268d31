package keycopy

import (
	"context"
	"maps"
	"slices"
	"time"

	"slotbench/internal/text/human"
)

// renewTries is how often keys are copied again because they have expired on the
// target only. Sessions that are renewed all the time would never let that end.
const renewTries = 3

// mayHaveLapsed reports whether copied keys may have expired on the target, while
// the source has renewed them unseen. A copy that follows its source sees that.
func (c *copying) mayHaveLapsed() bool {
	if c.from == nil || c.Follow {
		return false
	}
	ahead := c.clocks.targetAhead(0)
	for i := range c.to.nodes() {
		ahead = max(ahead, c.clocks.targetAhead(i))
	}
	return c.owned.anyEndsBy(time.Now().Add(expiryMargin).UnixMilli() + ahead - c.clocks.here)
}

// anyEndsBy reports whether a key of this run expires before a time.
func (o *owned) anyEndsBy(unixMillis int64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.now {
		if !e.gone && e.expireSeconds != 0 && int64(e.expireSeconds)*1000 <= unixMillis {
			return true
		}
	}
	return false
}

// copyRenewed copies the keys again that have expired on the target, and that the
// source still has. Those that are about to expire there are copied with them.
func (c *copying) copyRenewed(ctx context.Context) error {
	const advice = "To keep up with such keys, use --follow or --switch"
	for try := 0; ; try++ {
		ending, lapsed, err := c.findLapsed(ctx)
		switch {
		case err != nil || lapsed.keys == 0:
			return err
		case try == renewTries:
			c.warn(renewedMissing.Newf("the target LACKS %s, such as %.200q: the source renews their expiries faster than they are copied. %s",
				human.Counted(lapsed.keys, "key"), lapsed.example, advice))
			return nil
		case try == 0:
			c.warn(renewedRewritten.Newf("%s, such as %.200q, had expired on the target after the source changed their expiry: "+
				"copied again. %s", human.Counted(lapsed.keys, "key"), lapsed.example, advice))
		}
		count := c.count
		c.count = new(Progress)
		err = c.pass(ctx, named{running{c.from.all}, c.from, ending}, c.write)
		count.Rewritten.Add(c.count.Keys.Load() + c.count.Again.Load())
		count.addLosses(c.count)
		c.count = count
		if err != nil {
			return err
		}
	}
}

// findLapsed returns the copied keys that the source has, and whose time on the
// target is over or nearly so. lapsed counts those that the target lacks.
func (c *copying) findLapsed(ctx context.Context) (ending []string, lapsed tally, err error) {
	found := map[string]bool{}
	err = c.journal.inGroups(func(name []byte) bool {
		e, ours := c.owned.find(name)
		copied := ours && !e.gone
		return copied && !c.expects(name) && !c.unreadable(name)
	}, func(names [][]byte) error {
		onTarget, err := c.to.askEach(ctx, wordExists, names) // first, so that a key that expires on both sides is no finding
		if err != nil {
			return err
		}
		onSource, err := c.from.askEach(ctx, wordExists, names)
		for n, there := range onSource {
			if there == 0 || found[string(names[n])] {
				continue
			}
			found[string(names[n])] = true
			if onTarget[n] == 0 {
				lapsed.add(names[n])
			}
		}
		return err
	})
	return slices.Collect(maps.Keys(found)), lapsed, err
}
