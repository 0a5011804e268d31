package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trial"
	"slotbench/targets/nodes"
	"slotbench/targets/tend"
)

// The keys of the cluster. The keys in the first third of the slots are large,
// so that analyze balance has slots to move.
const (
	fixedKeys      = 2400
	harmLargeBytes = 15_000
	smallBytes     = 500
	elementBytes   = 50
	counters       = 300
	expiryMillis   = 4_000_000_000_000 // in the year 2096
	harmReadLimit  = 5 * time.Minute   // how long reading all keys may take
)

// fixed is a key that does not change after harmFill has written it.
type fixed struct {
	name        string
	write, read []string
	sorted      bool     // the server may return the elements in any order, so sort them first
	want        []string // the expected reply to the read command
}

// newFixed returns the fixed key number i. The number determines the key's type.
func newFixed(i int) fixed {
	f := fixed{name: "fixed:" + strconv.Itoa(i)}
	size := smallBytes
	if int(slot.Of([]byte(f.name))) < int(slot.DefaultCount)/3 {
		size = harmLargeBytes
	}
	random := rand.New(rand.NewPCG(uint64(i), 0))
	text := func(j, size int) string { // random letters, which hardly compress
		b := []byte(fmt.Sprintf("%s:%d:", f.name, j))
		for len(b) < size {
			b = append(b, byte('a'+random.IntN(26)))
		}
		return string(b)
	}
	addElements := func(command ...string) {
		f.write = append(command, f.name)
		for j := range size / elementBytes {
			element := text(j, elementBytes)
			if command[0] == "HSET" || command[0] == "ZADD" {
				f.write, f.want = append(f.write, strconv.Itoa(j)), append(f.want, strconv.Itoa(j))
			}
			f.write, f.want = append(f.write, element), append(f.want, element)
		}
	}
	switch i % 10 {
	case 0:
		addElements("HSET")
		f.read, f.sorted = []string{"HGETALL", f.name}, true
	case 1:
		addElements("RPUSH")
		f.read = []string{"LRANGE", f.name, "0", "-1"}
	case 2:
		addElements("SADD")
		f.read, f.sorted = []string{"SMEMBERS", f.name}, true
	case 3:
		addElements("ZADD")
		f.read, f.sorted = []string{"ZRANGE", f.name, "0", "-1", "WITHSCORES"}, true
	default:
		f.want = []string{text(0, size)}
		f.write, f.read = []string{"SET", f.name, f.want[0], "PXAT", strconv.Itoa(expiryMillis + i)}, []string{"GET", f.name}
	}
	if f.sorted {
		slices.Sort(f.want)
	}
	return f
}

// holds reports whether a reply to f.read contains the value that was written.
func (f *fixed) holds(reply resp.Value) bool {
	found := []string{reply.Text}
	if f.want[0] != reply.Text {
		found = texts(reply)
	}
	if f.sorted {
		slices.Sort(found)
	}
	return slices.Equal(found, f.want)
}

// harmKeys holds the keys of a cluster with their expected values.
type harmKeys struct {
	fixed    []fixed
	counters []versionedKey
	writing  sync.Mutex // locked while the writer waits for an answer
}

// harmFill writes the fixed keys.
func harmFill(ctx context.Context, s *trial.System) (*harmKeys, error) {
	client := resp.NewCluster(s.Addrs)
	defer client.Close()
	k := &harmKeys{counters: versionedKeys("counter:", counters)}
	for i := range fixedKeys {
		f := newFixed(i)
		reply, err := client.Ask(ctx, f.name, f.write...)
		if err := errors.Join(err, reply.Err()); err != nil {
			return nil, err
		}
		k.fixed = append(k.fixed, f)
	}
	return k, nil
}

// count increments the counters in turn until ctx ends.
func (k *harmKeys) count(ctx context.Context, addrs []string) {
	const pause = time.Millisecond // leaves CPU time for the cluster
	client := resp.NewCluster(addrs)
	defer client.Close()
	for i := 0; nodes.Pause(ctx, pause) == nil; i++ {
		c := &k.counters[i%len(k.counters)]
		k.writing.Lock()
		_ = c.write(func(version string) error { // a write may fail while a node is down
			reply, err := client.Ask(ctx, c.name, "SET", c.name, version)
			return cmp.Or(err, reply.Err())
		})
		k.writing.Unlock()
	}
}

// check returns an error that names missing keys and keys with wrong values. It
// checks the counters only if counted is set, because the target of a finished
// copy no longer receives counter updates.
func (k *harmKeys) check(ctx context.Context, s *trial.System, counted bool) error {
	ctx, cancel := context.WithTimeout(ctx, harmReadLimit)
	defer cancel()
	client := resp.NewCluster(s.Addrs)
	defer client.Close()
	var wrong []string
	for i := range k.fixed {
		f := &k.fixed[i]
		reply, err := client.Ask(ctx, f.name, f.read...)
		if err != nil {
			return fmt.Errorf("read %s: %w", f.name, err)
		}
		if !f.holds(reply) {
			wrong = append(wrong, fmt.Sprintf("%s: %.60q", f.name, fmt.Sprint(reply)))
		}
	}
	for _, c := range k.counters {
		if !counted {
			break
		}
		reply, err := client.Ask(ctx, c.name, "GET", c.name)
		if err != nil {
			return fmt.Errorf("read %s: %w", c.name, err)
		}
		if err := c.check(reply.Text); err != nil {
			wrong = append(wrong, err.Error())
		}
	}
	if len(wrong) > 0 {
		return fmt.Errorf("%d of %d keys are lost or changed: %s", len(wrong), len(k.fixed)+len(k.counters), strings.Join(wrong[:min(len(wrong), shownKeys)], "; "))
	}
	return nil
}

// checkNoOtherKeys returns an error if there are keys that harmFill and count did
// not write, or keys on a server that does not own their slots. The error names
// these keys. If benchmarks is set, keys of loadgen's runs are permitted.
func (k *harmKeys) checkNoOtherKeys(s *trial.System, benchmarks bool) error {
	held, err := trial.Keys(s.Addrs[0])
	if err != nil {
		return err
	}
	var found, stray []string
	for _, key := range held {
		switch {
		case tend.IsLock([]byte(key.Name)): // a lock of analyze or loadgen, which may remain until it expires
		case benchmarks && strings.HasPrefix(key.Name, tend.RunsPrefix):
		case !strings.HasPrefix(key.Name, "fixed:") && !strings.HasPrefix(key.Name, "counter:"):
			found = append(found, key.Name)
		case key.Stray:
			stray = append(stray, key.Name)
		}
	}
	for fault, names := range map[string][]string{"should not exist": found, "are on a server that does not own their slots": stray} {
		if len(names) > 0 {
			err = errors.Join(err, fmt.Errorf("%d keys %s: %q", len(names), fault, names[:min(len(names), shownKeys)]))
		}
	}
	return err
}
