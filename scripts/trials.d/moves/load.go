package moves

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// The size of the load.
const (
	movingSlots     = 300 // the slots 0 to 299
	otherSlots      = 60  // approximate number of slots that hold keys but do not move
	firstEntries    = 10  // entries of each key before the moves
	entryBytes      = 100 // mean length
	movesLargeBytes = 300_000
	largeEvery      = 3 // one slot in three has a large value
	movesWriters    = 6
	writePause      = time.Millisecond // between two writes of a writer; leaves CPU time for the cluster
	deleteEvery     = 40               // one change in 40 is a deletion
)

// movesLoad changes keys of every type. Each key has only one writer.
type movesLoad struct {
	addrs   []string
	random  [movesWriters]*rand.Rand
	keys    [movesWriters][]*movesKey
	writers *trial.Workers

	acknowledged atomic.Int64
	err          error // error replies, which no server should send
}

func newMovesLoad(addrs []string, seed uint64) *movesLoad {
	l := &movesLoad{addrs: addrs}
	for i := range l.random {
		l.random[i] = rand.New(rand.NewPCG(seed, uint64(i)))
	}
	tags := map[slot.Slot]string{}
	for i, moving := 0, 0; moving < movingSlots; i++ {
		tag := fmt.Sprintf("{%d}", i)
		s := slot.Of([]byte(tag))
		if _, known := tags[s]; !known && (s < movingSlots || i < otherSlots) {
			tags[s] = tag
			if s < movingSlots {
				moving++
			}
		}
	}
	for s := range slot.Slot(slots) {
		tag, has := tags[s]
		if !has {
			continue
		}
		w := int(s) % movesWriters
		for kind := range kinds {
			l.keys[w] = append(l.keys[w], &movesKey{name: kinds[kind].name + tag, kind: kind})
		}
		if s%largeEvery == 0 {
			l.keys[w] = append(l.keys[w], &movesKey{name: "large" + tag, large: true})
		}
	}
	return l
}

// fill writes the first entries of each key.
func (l *movesLoad) fill(ctx context.Context) error {
	return errors.Join(trial.Go(ctx, movesWriters, l.fillKeys).Wait(), ctx.Err())
}

// fillKeys writes the first entries of one writer's keys.
func (l *movesLoad) fillKeys(ctx context.Context, w int) error {
	c := resp.NewCluster(l.addrs)
	defer c.Close()
	for _, k := range l.keys[w] {
		entries, bytes := firstEntries, entryBytes
		if k.large {
			entries, bytes = 1, movesLargeBytes
		}
		for range entries {
			if err := l.add(ctx, c, w, k, bytes); err != nil {
				return err
			}
		}
	}
	return nil
}

// begin starts the writers, which run until l.end is called.
func (l *movesLoad) begin(ctx context.Context) { l.writers = trial.Go(ctx, movesWriters, l.write) }

func (l *movesLoad) end() { l.err = errors.Join(l.err, l.writers.Stop()) }

// write changes random keys of one writer until ctx ends.
func (l *movesLoad) write(ctx context.Context, w int) (err error) {
	c := resp.NewCluster(l.addrs)
	defer c.Close()
	for ctx.Err() == nil && err == nil {
		k := l.keys[w][l.random[w].IntN(len(l.keys[w]))]
		if !k.large && l.random[w].IntN(deleteEvery) == 0 {
			err = l.change(ctx, c, k, "", "DEL", k.name)
		} else {
			err = l.add(ctx, c, w, k, entryBytes)
		}
		time.Sleep(writePause)
	}
	return err
}

// add appends an entry to a key.
func (l *movesLoad) add(ctx context.Context, c *resp.Cluster, w int, k *movesKey, bytes int) error {
	k.written++
	entry := fmt.Sprintf("%d:%s", k.written, strings.Repeat("x", bytes/2+l.random[w].IntN(bytes)))
	return l.change(ctx, c, k, entry, kinds[k.kind].add(k.name, entry, k.written)...)
}

// change sends a command, and records the change and whether it was
// acknowledged. It returns an error only for an error reply.
func (l *movesLoad) change(ctx context.Context, c *resp.Cluster, k *movesKey, entry string, args ...string) error {
	reply, err := c.Ask(ctx, k.name, args...)
	switch {
	case errors.Is(err, resp.ErrUnanswered): // it may have been executed
	case err != nil:
		return nil // no node has executed the command
	case reply.Kind == resp.Error:
		return fmt.Errorf("%s: %w", args[:2], reply.Err())
	default:
		l.acknowledged.Add(1)
	}
	k.Record(entry, err == nil)
	return nil
}

// check reads every key, and counts lost and duplicated entries.
func (l *movesLoad) check(ctx context.Context) (lost, duplicated int, err error) {
	c := resp.NewCluster(l.addrs)
	defer c.Close()
	for _, k := range slices.Concat(l.keys[:]...) {
		reply, err := c.Ask(ctx, k.name, kinds[k.kind].read(k.name)...)
		if err := errors.Join(err, reply.Err()); err != nil {
			return lost, duplicated, fmt.Errorf("read %s: %w", k.name, err)
		}
		missing, surplus, fault := k.Check(kinds[k.kind].entries(reply))
		if fault != "" && lost+duplicated < 20 {
			say("  slot %d: %s %s", slot.Of([]byte(k.name)), k.name, fault)
		}
		lost, duplicated = lost+missing, duplicated+surplus
	}
	return lost, duplicated, l.err
}
