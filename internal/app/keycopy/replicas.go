package keycopy

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/serverinfo"
)

// bytesPerKey is the least that a replication stream takes to create or delete a key.
const bytesPerKey = 6

// keysAtOffset is what a server holds at one point of a replication stream.
type keysAtOffset struct {
	history string // replication ID
	offset  int64
	keys    int64 // in database 0, with those that have expired and are not yet deleted
	evicted int64 // 0 if unknown
}

// holdingOf reads an INFO.
func holdingOf(info serverinfo.Info) known.Value[keysAtOffset] {
	h := keysAtOffset{history: info["master_replid"], evicted: max(0, info.Int("evicted_keys"))}
	var err error
	if h.offset, err = info.Number("master_repl_offset").Get(); err != nil {
		return known.Not[keysAtOffset](err)
	}
	if _, err = info.Text("master_replid").Get(); err != nil {
		return known.Not[keysAtOffset](err)
	}
	if line, listed := info["db0"]; listed {
		field, _, _ := strings.Cut(line, ",")
		_, err = fmt.Sscanf(field, "keys=%d", &h.keys)
	}
	return known.Of(h, err)
}

// A shortfall is the keys that a replica lacks, whatever its offset says.
type shortfall struct {
	addr    string
	keys    int64
	evicted int64 // by the replica, since the copy began
}

// lacking returns how many keys of its primary a replica lacks. Both were read at
// different moments. A difference that the stream between them can explain counts
// only if the replica has evicted keys. Expiries are part of that stream.
func lacking(primary, replica keysAtOffset, evicted int64) int64 {
	keys := primary.keys - replica.keys
	explained := max(primary.offset-replica.offset, replica.offset-primary.offset) / bytesPerKey
	inTransit := keys <= explained && evicted <= 0
	if primary.history != replica.history || keys <= 0 || inTransit {
		return 0
	}
	return keys
}

// readReplicas asks some replicas of the target what they hold. It leaves out those
// that do not say so in time.
func (r *route) readReplicas(ctx context.Context, addrs []string) map[string]keysAtOffset {
	all := map[string]keysAtOffset{}
	var mu sync.Mutex
	_ = fanout.Each(ctx, addrs, strayLimit, func(ctx context.Context, _ int, addr string) error {
		h, err := r.readReplica(ctx, addr)
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			all[addr] = h
		}
		return err
	})
	return all
}

func (r *route) readReplica(ctx context.Context, addr string) (keysAtOffset, error) {
	l, err := dial(ctx, r.access, addr)
	if err != nil {
		return keysAtOffset{}, err
	}
	defer l.Close()
	reply, err := l.ask("INFO")
	if err != nil {
		return keysAtOffset{}, err
	}
	info := serverinfo.Parse(string(reply.Text))
	if info["master_link_status"] != "up" || info["loading"] == "1" {
		return keysAtOffset{}, fmt.Errorf("node %s is no replica in step", addr)
	}
	if _, listed := info["db0"]; !listed { // it is empty, or hides that section
		if reply, err = l.ask("DBSIZE"); err != nil {
			return keysAtOffset{}, err
		}
		info["db0"] = "keys=" + string(reply.Text)
	}
	return holdingOf(info).Get()
}

// findShortfalls compares the replicas that have acknowledged every write with their
// primaries, which have just been observed. It adds the results to the facts.
func (q *doneCheck) findShortfalls(ctx context.Context, t *targetFacts) {
	var addrs []string
	of := map[string]int{}
	for i, n := range t.nodes {
		replicas, _ := n.replicas.Get()
		for _, r := range replicas {
			if !r.online || r.offset < n.written {
				return // the copy waits for it first
			}
			if r.addr != "" && !q.silent[r.addr] {
				addrs = append(addrs, r.addr)
				of[r.addr] = i
			}
		}
	}
	held := q.c.to.readReplicas(ctx, addrs)
	for _, addr := range addrs {
		replica, answered := held[addr]
		primary, err := holdingOf(q.c.target.primaries[of[addr]].info).Get()
		if !answered || err != nil {
			q.silent[addr] = true
			continue
		}
		s := shortfall{addr: addr}
		if first, seen := q.c.replicasBefore[addr]; seen {
			s.evicted = max(0, replica.evicted-first.evicted)
		}
		if s.keys = lacking(primary, replica, s.evicted); s.keys > 0 {
			t.nodes[of[addr]].short = append(t.nodes[of[addr]].short, s)
		}
	}
}
