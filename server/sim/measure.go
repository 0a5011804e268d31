package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/redis/heartbeat"
	"slotbench/server/internal/gossip"
)

// progressEvery is the virtual time between calls to heartbeat.Simulation.Progress.
const progressEvery = 50 * time.Millisecond

// newsBound is how long, in node timeouts, a change may take to reach all nodes.
const newsBound = 10

// Measure measures a quiet cluster. Except for CPU, the same simulation always gives
// the same cost.
func Measure(q heartbeat.Simulation) (heartbeat.Cost, error) {
	if q.Nodes < 3 {
		return heartbeat.Cost{}, fmt.Errorf("got %d nodes, but a cluster needs at least 3", q.Nodes)
	}
	w := emptyWorld(Options{Seed: q.Seed}, 0xbea7)
	w.ordered, w.noRestarts = true, true
	if q.Timeout > 0 {
		w.settings.TimeoutMillis = q.Timeout.Milliseconds()
	}
	w.latency = 200 * time.Microsecond
	members := shape{primaries: (q.Nodes + 1) / 2}
	for i := range q.Nodes / 2 {
		members.primaryOf = append(members.primaryOf, i)
	}
	late := members
	late.primaryOf = append(late.primaryOf, 0)
	w.add(late)
	newcomer := w.processes[q.Nodes]
	w.restore(members)
	length := cmp.Or(q.For, w.timeout())
	acquainted := w.timeout()/2 + time.Second
	begun := w.now
	pass := func(d time.Duration) {
		w.pass(d, progressEvery, func() bool {
			if q.Progress != nil {
				q.Progress((w.now - begun).Seconds() / (acquainted + length).Seconds())
			}
			return false
		})
	}
	pass(acquainted) // all links are open, and every node has received a ping

	var h heartbeat.Cost
	messages, bytes := w.result.Messages, w.bytes
	var used time.Duration
	if q.CPU != nil {
		used = q.CPU()
	}
	pass(length)
	if q.CPU != nil {
		h.CPU = (q.CPU() - used).Seconds() / length.Seconds()
	}
	h.Messages = float64(w.result.Messages-messages) / length.Seconds()
	h.Bytes = float64(w.bytes-bytes) / length.Seconds()

	if q.NoNews {
		return h, nil
	}
	newcomer.start()
	first := w.processes[0]
	w.meetFirst(newcomer)
	var err error
	if h.Joined, err = w.news(func(p *process) bool { return p.knows(newcomer, 0) }); err != nil {
		return h, fmt.Errorf("measuring a node's join: %w", err)
	}
	first.kill(false)
	if h.Failed, err = w.news(func(p *process) bool { return p == first || p.knows(first, gossip.Failed) }); err != nil {
		return h, fmt.Errorf("measuring a node's failure: %w", err)
	}
	return h, nil
}

// news waits until the given predicate holds for all nodes, and returns how
// long that took.
func (w *world) news(heard func(p *process) bool) (time.Duration, error) {
	began, known := w.now, 0
	if !w.pass(newsBound*w.timeout(), 100*time.Millisecond, func() bool {
		for known < len(w.processes) && heard(w.processes[known]) {
			known++
		}
		return known == len(w.processes)
	}) {
		if w.violation != nil {
			return 0, errors.New(w.violation.Text)
		}
		return 0, fmt.Errorf("%s has not learned of the change after %d node timeouts", w.processes[known], newsBound)
	}
	return w.now - began, nil
}

// knows reports whether p lists the other process as a member with the given flags.
func (p *process) knows(other *process, flags gossip.Flags) bool {
	return slices.ContainsFunc(p.machine.Members(), func(m gossip.Member) bool { return m.ID == other.identity.ID && m.Flags&flags == flags })
}

// The lengths of messages on the bus, in bytes.
const (
	headerBytes    = 2256
	rumourBytes    = 104
	failBytes      = 40
	updateBytes    = 2096
	shardIDBytes   = 48 // an extension that contains the shard's id
	forgottenBytes = 56 // an extension that names a forgotten node
)

// busBytes returns the length of a message on the bus. It assumes that the only
// extensions are the shard's id and forgotten nodes, as in simulated clusters.
func busBytes(m *gossip.Message) int64 {
	switch m.Type {
	case gossip.Ping, gossip.Pong, gossip.Meet:
		bytes := headerBytes + rumourBytes*len(m.Gossip) + forgottenBytes*len(m.Forgotten)
		if m.ShardID != "" {
			bytes += shardIDBytes
		}
		return int64(bytes)
	case gossip.Fail:
		return headerBytes + failBytes
	case gossip.Update:
		return headerBytes + updateBytes
	}
	return headerBytes
}
