package transfer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// The limits for the end of a copy. The target may lose keys that it has
// acknowledged. After a failover, the new primary lacks what it had not
// received yet. A restarted server lacks what it had not saved.
//
// A copy therefore ends only when the replicas have everything. If a node has
// failed in the meantime, the keys of its slots are copied again.
const (
	replicaLimit = time.Minute // how long a lagging replica may go without progress
	replicaPause = 50 * time.Millisecond
	settleTries  = 5
)

// history identifies the origin of a primary's data. Two equal histories mean
// that no data was lost in between.
type history struct {
	run    string // id of its process
	id     string // id of its replication history
	before string // id of the history of the primary that it replaced; "" if there is none
}

func historyOf(info nodes.Info) history {
	return history{info["run_id"], info["master_replid"], strings.Trim(info["master_replid2"], "0")}
}

// continues reports whether a primary still has all the writes it had
// acknowledged when the earlier history was read. If there is no earlier
// history (known is false), it reports whether this primary has never replaced
// another one.
func (h history) continues(earlier history, known bool) bool {
	if !known {
		return h.before == ""
	}
	// A primary also begins a new history when it gets its first replica,
	// but then it has replaced no other primary.
	return h.run == earlier.run && (h.id == earlier.id || h.before == "")
}

// readHistories reads the histories of the target's primaries.
func (c *copying) readHistories(ctx context.Context) (map[string]history, error) {
	all := map[string]history{}
	for i, node := range c.to.now.Load().Serving() {
		info, err := c.to.all.Info(ctx, i)
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err != nil {
			return nil, err
		}
		all[node.Addr()] = historyOf(info)
	}
	return all, nil
}

// findFailed compares the current histories with c.histories, and returns the
// slots and addresses of nodes that may have lost data in between.
func (c *copying) findFailed(now map[string]history) (slots *[slot.DefaultCount]bool, addrs []string) {
	topology := c.to.now.Load()
	for i, node := range topology.Nodes {
		h, serves := now[node.Addr()]
		earlier, known := c.histories[node.Addr()]
		if !serves || h.continues(earlier, known) {
			continue
		}
		if slots == nil {
			slots = new([slot.DefaultCount]bool)
		}
		addrs = append(addrs, node.Addr())
		for s := range slot.In(topology.Owned(i)) {
			slots[s] = c.Slots == nil || c.Slots[s]
		}
	}
	return slots, addrs
}

// settle waits until the failure of a single node can no longer make the target
// lose copied keys.
func (c *copying) settle(ctx context.Context, from Source) error {
	if c.DryRun {
		return nil
	}
	for left, deadline := settleTries, time.Now().Add(redirectLimit); left > 0; {
		again := false
		err := c.awaitReplicas(ctx)
		if err == nil {
			again, err = c.copyFailedAgain(ctx, from)
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && isTemporary(err) && time.Now().Before(deadline): // a failover may be in progress
			_ = nodes.Pause(ctx, retryPause)
		case err != nil || !again:
			return err
		default:
			left, deadline = left-1, time.Now().Add(redirectLimit)
		}
	}
	return errors.New("nodes of the target keep failing while keys are written: see their logs, then start the copy again")
}

// copyFailedAgain recopies the slots of nodes that may have lost data, and
// reports whether there were any such nodes.
func (c *copying) copyFailedAgain(ctx context.Context, from Source) (copiedAgain bool, err error) {
	if err := c.to.refresh(ctx); err != nil {
		return false, err
	}
	now, err := c.readHistories(ctx)
	if err != nil {
		return false, err
	}
	slots, addrs := c.findFailed(now)
	if slots == nil {
		c.histories = now
		return false, nil
	}
	c.tell(fmt.Sprintf("%s took over or was restarted, and may have lost keys: the keys in its slots are copied again", strings.Join(addrs, ", ")))
	count, picked := c.count, c.Slots
	c.count, c.Slots = new(Progress), slots
	defer func() {
		count.Rewritten.Add(c.count.Keys.Load() + c.count.Again.Load())
		c.count, c.Slots = count, picked
	}()
	if err := c.pass(ctx, from, c.write); err != nil {
		return true, err
	}
	c.histories = now
	return true, nil
}

// awaitReplicas waits until the connected replicas of the target have all
// writes that their primaries had acknowledged at the time of the call.
func (c *copying) awaitReplicas(ctx context.Context) error {
	for i, node := range c.to.now.Load().Serving() {
		want, best, since := int64(-1), int64(-1), time.Now()
		for {
			info, err := c.to.all.Info(ctx, i)
			if err != nil {
				return err
			}
			offset := info.Int("master_repl_offset")
			has := offset - info.Behind()
			if want < 0 {
				want = offset
			}
			if has >= want || info["role"] != "master" { // if the role has changed, copyFailedAgain will find that
				break
			}
			if has > best {
				best, since = has, time.Now()
			}
			if time.Since(since) > replicaLimit {
				return fmt.Errorf("node %s has everything, but one of its replicas lacks the last %s and makes no progress: if it took over now, keys would be lost. See its log, then start the copy again",
					node.Addr(), human.Bytes(want-has))
			}
			if err := nodes.Pause(ctx, replicaPause); err != nil {
				return err
			}
		}
	}
	return nil
}
