package admin

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// RunsPrefix is the beginning of every prefix that a run chooses for its keys,
// such as "slotbench:1:0iin:". That has a stem, "slotbench:1:", which names the run, and
// an end that keeps the keys in their slots. Earlier releases used the stem alone.
const RunsPrefix = "slotbench:"

// NewRunPrefix returns the prefix of the run with an id, which must have no colon or brace.
func NewRunPrefix(id string) string { return slot.NeutralPrefix(RunsPrefix + id + ":") }

// runKey is appended to a run's prefix to form the key of the run's lock.
const runKey = "{slotbench}:run"

// PrefixLock returns the options of the lock for the keys with a run's prefix. It covers
// the whole stem, since a clean-up under the stem would remove these keys too.
func PrefixLock(prefix string) Options {
	if IsRunPrefix(prefix) {
		prefix = RunStem([]byte(prefix))
	}
	return Options{Key: prefix + runKey, What: "writes keys under the prefix " + prefix}
}

// IsLock reports whether a key is a lock of this package.
func IsLock(key []byte) bool {
	return string(key) == LockKey || bytes.HasSuffix(key, []byte(runKey))
}

// RunStem returns the stem of the run that may have written a key. It
// returns "" if the key does not begin with one.
func RunStem(key []byte) string {
	if !bytes.HasPrefix(key, []byte(RunsPrefix)) {
		return ""
	}
	id, _, ended := strings.Cut(string(key[len(RunsPrefix):]), ":")
	if !ended {
		return ""
	}
	return RunsPrefix + id + ":"
}

// RunPrefix returns the whole prefix of the run that may have written a key, or "".
func RunPrefix(key []byte) string {
	stem := RunStem(key)
	if prefix := slot.NeutralPrefix(stem); stem != "" && bytes.HasPrefix(key, []byte(prefix)) {
		return prefix
	}
	return stem
}

// IsRunPrefix reports whether a prefix is one that a run chooses for itself. Only
// under such a prefix is every key a run's.
func IsRunPrefix(prefix string) bool { return prefix != "" && RunPrefix([]byte(prefix)) == prefix }

// ReplayedRemedy says how to remove keys that a replay has written under their recorded names.
const ReplayedRemedy = "the system was empty before, so if nobody else has written to it, send FLUSHALL to each primary"

// RemoveKeys deletes every key that begins with the run's prefix, on all
// primaries. It leaves the keys under a prefix that a user chose.
func RemoveKeys(ctx context.Context, cluster targets.Cluster, c *RunChanges) Outcome {
	return RemoveKeysAt(ctx, cluster, c, walk.Options{Gentle: true})
}

// RemoveKeysAt is RemoveKeys at a given pace.
func RemoveKeysAt(ctx context.Context, cluster targets.Cluster, c *RunChanges, pace walk.Options) Outcome {
	left := c.clone()
	o := Outcome{Left: &left}
	if c.Prefix == "" {
		return o
	}
	if c.Replayed {
		o.Kept = []string{"the keys of the replay stay, since they have no prefix: " + ReplayedRemedy}
	}
	if !IsRunPrefix(c.Prefix) {
		o.Kept = []string{fmt.Sprintf("the keys under %q stay: no run chose that prefix, so they may belong to others", c.Prefix)}
		left.Prefix = ""
		return o
	}
	access := cluster.Access()
	t, err := cluster.Topology(ctx)
	if err != nil {
		o.Stuck = []string{err.Error()}
		return o
	}
	if unowned := t.Owned(slot.NoOwner); len(unowned) > 0 {
		o.Stuck = append(o.Stuck, fmt.Sprintf("keys under %q in slots %s, which have no owner", c.Prefix, slot.Text(unowned)))
	}
	pace.Nodes = len(t.Nodes)
	failures, _ := fanout.Map(ctx, t.Nodes, fanout.NoTimeout, func(ctx context.Context, _ int, node slot.Node) (failure, _ error) {
		if node.Away {
			return nil, nil
		}
		client := walk.New(redisclient.New(nodes.ClientOptions(access, node)), pace)
		defer client.Close()
		return removeKeys(ctx, client, c.Prefix), nil
	})
	for i, err := range failures {
		if err != nil && !SteppedDown(ctx, cluster, t, i) {
			o.Stuck = append(o.Stuck, fmt.Sprintf("keys under %q on %s: %v", c.Prefix, t.Nodes[i].Addr(), err))
		}
	}
	if len(o.Stuck) == 0 {
		left.Prefix = ""
	}
	return o
}

// removeKeys deletes the keys that begin with a prefix on one server.
func removeKeys(ctx context.Context, client *walk.Walker, prefix string) error {
	command := "DEL"
	remove := func(keys []string) error {
		var batch redisclient.Batch
		for _, key := range keys { // the keys may be in different slots
			batch.Add(command, key)
		}
		return cmp.Or(client.Send(ctx, batch), batch.Err())
	}
	return client.Scan(ctx, walk.Query{Match: keyspace.Beginning(prefix)}, func(keys []string) error {
		// A proxy or another product may read the pattern differently.
		keys = slices.DeleteFunc(keys, func(key string) bool { return !strings.HasPrefix(key, prefix) })
		err := remove(keys)
		if redisclient.HasCode(err, "NOPERM") {
			command = "UNLINK" // a run needs the right to only one of the two
			err = remove(keys)
		}
		return err
	})
}
