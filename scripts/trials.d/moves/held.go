package moves

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// The keys of heldLoad.
const (
	travelSlots = 60 // slots 0 to 59 move to another node and back
	homeSlots   = 20 // the next slots do not move
	heldKeys    = 3  // keys in each slot
	heldWriters = 20 // many, because each write waits for ackMillis if there is no replica
	ackMillis   = "100"
)

// heldKey is a key whose only writer writes increasing versions. A version is
// held if WAIT confirmed that a replica has it.
type heldKey struct {
	*ledger.Counter
	slot   slot.Slot
	held   int64
	heldAt time.Time // when the held version was sent
}

// heldLoad holds the keys of each writer.
type heldLoad [heldWriters][]*heldKey

// newHeldLoad returns a load with heldKeys keys in each slot. All keys of a
// slot have the same writer.
func newHeldLoad() *heldLoad {
	l := &heldLoad{}
	var inSlot [travelSlots + homeSlots]int
	for i, wanted := 0, len(inSlot)*heldKeys; wanted > 0; i++ {
		name := fmt.Sprintf("held{%d}", i)
		if s := slot.Of([]byte(name)); int(s) < len(inSlot) && inSlot[s] < heldKeys {
			l[s%heldWriters] = append(l[s%heldWriters], &heldKey{Counter: &ledger.Counter{Key: name}, slot: s})
			inSlot[s]++
			wanted--
		}
	}
	return l
}

// begin starts the writers.
func (l *heldLoad) begin(ctx context.Context, addrs []string) *trial.Workers {
	return trial.Go(ctx, heldWriters, func(ctx context.Context, w int) (err error) {
		c := resp.NewCluster(addrs)
		defer c.Close()
		for i := 0; ctx.Err() == nil && err == nil; i++ {
			err = l[w][i%len(l[w])].write(ctx, c)
		}
		return err
	})
}

// write writes the next version of a key, and waits until a replica confirms
// it. It returns an error only for an error reply, which no server should send.
func (k *heldKey) write(ctx context.Context, c *resp.Cluster) error {
	sent := time.Now()
	var replies []resp.Value
	err := k.Write(func(version string) (err error) {
		replies, err = c.AskTogether(ctx, k.Key, []string{"SET", k.Key, version}, []string{"WAIT", "1", ackMillis})
		return cmp.Or(err, replies[0].Err())
	})
	if err == nil && replies[1].Kind == resp.Int && replies[1].Text != "0" {
		k.held = k.Least()
		k.heldAt = sent
	}
	return replies[0].Err()
}

// heldSums holds key counts: all keys, keys with a held version, keys that
// lost a held version, and keys that lost an acknowledged version that was not
// held.
type heldSums struct{ keys, held, lostHeld, lostOthers int }

// check reads every key from the remaining nodes, and counts lost writes.
// The returning argument is when slots began to move back to the killed primary,
// or zero if none were moving back. The primary's replica may lack the older
// writes of these slots: it deleted them when the slots left, and had not
// confirmed that it received them again.
func (l *heldLoad) check(ctx context.Context, addrs []string, returning time.Time) (sums heldSums, err error) {
	c := resp.NewCluster(addrs)
	defer c.Close()
	for _, k := range slices.Concat(l[:]...) {
		reply, err := c.Ask(ctx, k.Key, "GET", k.Key)
		if err := cmp.Or(err, reply.Err()); err != nil {
			return sums, fmt.Errorf("read %s: %w", k.Key, err)
		}
		sums.keys++
		if k.held > 0 {
			sums.held++
		}
		switch k.lostWrite(reply.Text, returning, !returning.IsZero() && k.slot < travelSlots) {
		case lostHeld:
			sums.lostHeld++
			say("  slot %d: %v", k.slot, k.CheckFrom(k.held, reply.Text))
		case lostOther:
			sums.lostOthers++
		}
	}
	return sums, nil
}

// The results of heldKey.lostWrite.
const (
	lostNothing = iota
	lostOther   // an acknowledged write that no replica had confirmed
	lostHeld    // a write that a replica had confirmed, or a version that nobody wrote
)

// lostWrite reports which kind of write was lost, given the version that was
// read from the key. If arriving is true, the key's slot was moving to the
// killed primary, and began is the start time of that move.
func (k *heldKey) lostWrite(found string, began time.Time, arriving bool) int {
	held := k.held
	if arriving && !k.heldAt.After(began) {
		held = 0
	}
	switch {
	case k.CheckFrom(held, found) != nil:
		return lostHeld
	case k.Check(found) != nil:
		return lostOther
	}
	return lostNothing
}
