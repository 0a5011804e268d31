// Package ledger checks that every acknowledged write is there exactly once. A write
// without an answer may or may not be there. Each key has one writer, and holds a
// number (Counter) or a collection (Entries).
//
// It shares no code with loadgen's own check of writes, which the trials test.
package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// The faults that a Counter finds.
var (
	ErrLost       = errors.New("lost writes")
	ErrDuplicated = errors.New("duplicated writes")
	ErrForeign    = errors.New("foreign write")
)

// Counter is a key whose number only grows, either by Write or by increments. Others
// than its writer may call Least and the checks.
type Counter struct {
	Key string

	least, most atomic.Int64 // the values that the key may have
	overwritten atomic.Bool  // Set has replaced a value that was no number
}

// Least returns the value that the server has acknowledged.
func (k *Counter) Least() int64 { return k.least.Load() }

// Write calls set with the next number. An error leaves open whether it was written.
func (k *Counter) Write(set func(number string) error) error {
	next := k.most.Add(1)
	err := set(strconv.FormatInt(next, 10))
	if err == nil {
		k.least.Store(next)
	}
	return err
}

// Set writes the next number to a cluster.
func (k *Counter) Set(ctx context.Context, c *resp.Cluster) error {
	return k.Write(func(number string) error {
		old, err := c.Ask(ctx, k.Key, "SET", k.Key, number, "GET")
		if err = cmp.Or(err, old.Err()); err == nil && errors.Is(k.Check(old.Text), ErrForeign) {
			k.overwritten.Store(true)
		}
		return err
	})
}

// Incremented records the outcome of an increment. It returns err, or an error if
// the reply is impossible.
func (k *Counter) Incremented(reply resp.Value, err error) error {
	k.most.Add(1)
	if err != nil {
		return err
	}
	k.least.Add(1)
	return k.Saw(reply.Text)
}

// Saw works like Check, and takes the value as the outcome of all unanswered writes.
func (k *Counter) Saw(value string) error {
	err := k.Check(value)
	found, _ := strconv.ParseInt(value, 10, 64)
	k.least.Store(found)
	k.most.Store(found)
	return err
}

// Check returns an error if the key cannot have a value. "" stands for a missing key.
func (k *Counter) Check(value string) error { return k.CheckFrom(k.Least(), value) }

// CheckFrom works like Check for a copy or a replica, which need only have the writes
// up to an earlier result of Least.
func (k *Counter) CheckFrom(least int64, value string) error {
	found, err := strconv.ParseInt(cmp.Or(value, "0"), 10, 64)
	most := k.most.Load()
	switch {
	case k.overwritten.Load():
		return fmt.Errorf("%w: %s was overwritten", ErrForeign, k.Key)
	case err != nil:
		err = ErrForeign
	case found < least:
		err = ErrLost
	case found > most:
		err = ErrDuplicated
	default:
		return nil
	}
	return fmt.Errorf("%w: %s is %.40q, want %d to %d", err, k.Key, value, least, most)
}

// Counters are the keys of a load.
type Counters []*Counter

// NewCounters returns n keys whose names are prefix followed by a number.
func NewCounters(prefix string, n int) (all Counters) {
	for i := range n {
		all = append(all, &Counter{Key: prefix + strconv.Itoa(i)})
	}
	return all
}

// Mark holds the acknowledged value of each counter at one moment. nil is the moment
// before the first write.
type Mark map[string]int64

// Now returns the values that are acknowledged.
func (all Counters) Now() Mark {
	mark := Mark{}
	for _, k := range all {
		mark[k.Key] = k.Least()
	}
	return mark
}

// Check reads all counters from a cluster, which must have the writes up to a mark.
func (all Counters) Check(ctx context.Context, addrs []string, mark Mark) error {
	c := resp.NewCluster(addrs)
	defer c.Close()
	var faults []error
	for _, k := range all {
		reply, err := c.Ask(ctx, k.Key, "GET", k.Key)
		if err != nil {
			return fmt.Errorf("read %s: %w", k.Key, err)
		}
		if err := k.CheckFrom(mark[k.Key], reply.Text); err != nil {
			faults = append(faults, err)
		}
	}
	if len(faults) > 0 {
		return fmt.Errorf("%d of %d counters are wrong: %w", len(faults), len(all), errors.Join(faults[:min(len(faults), trial.ShownKeys)]...))
	}
	return nil
}
