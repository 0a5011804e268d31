package sim

import (
	"testing"

	"slotbench/internal/testkit"
	"slotbench/server/internal/gossip"
)

// broken wraps a machine, and breaks one rule on purpose.
type broken struct {
	Machine
	receive func(m Machine, l gossip.Local, link gossip.Link, msg *gossip.Message)
	file    func(f *gossip.File)
	take    func(e *gossip.Effects)
}

func (b *broken) Receive(l gossip.Local, link gossip.Link, msg *gossip.Message) {
	if b.receive == nil {
		b.Machine.Receive(l, link, msg)
		return
	}
	b.receive(b.Machine, l, link, msg)
}

func (b *broken) File() *gossip.File {
	f := b.Machine.File()
	if b.file != nil {
		b.file(f)
	}
	return f
}

func (b *broken) Take() gossip.Effects {
	e := b.Machine.Take()
	if b.take != nil {
		b.take(&e)
	}
	return e
}

// TestBrokenRules breaks the rule behind each invariant. At least one run must
// detect that. The same seeds must pass with correct machines.
func TestBrokenRules(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		invariant Invariant
		rule      string
		seeds     uint64 // number of seeds to run; at least one must detect the broken rule
		nodes     int
		settings  func(s *gossip.Settings)
		broken    broken
	}{
		{
			invariant: OneWriter, rule: "a vote counts once", seeds: 500, nodes: 12, // with many replicas, two of them are candidates at the same time
			broken: broken{receive: func(m Machine, l gossip.Local, link gossip.Link, msg *gossip.Message) {
				m.Receive(l, link, msg)
				for range 9 {
					if msg.Type == gossip.AuthAck {
						m.Receive(l, link, msg)
					}
				}
			}},
		},
		{
			invariant: OneVote, rule: "a vote is given once", seeds: 20,
			broken: broken{take: func(e *gossip.Effects) {
				for _, s := range e.Send {
					if s.Message.Type == gossip.AuthAck {
						e.Send = append(e.Send, s)
					}
				}
			}},
		},
		{
			invariant: EpochsRise, rule: "the current epoch is on disk", seeds: 500,
			broken: broken{file: func(f *gossip.File) { f.CurrentEpoch = 0 }},
		},
		{
			invariant: ViewsConverge, rule: "an outdated claim is corrected", seeds: 500,
			broken: broken{receive: func(m Machine, l gossip.Local, link gossip.Link, msg *gossip.Message) {
				if msg.Type != gossip.Update && msg.Type != gossip.Pong {
					m.Receive(l, link, msg)
				}
			}},
		},
		{
			invariant: CollisionsEnd, rule: "if two primaries share an epoch, one of them takes a new epoch", seeds: 500,
			broken: broken{receive: func(m Machine, l gossip.Local, link gossip.Link, msg *gossip.Message) {
				if msg.ConfigEpoch > 0 && msg.ConfigEpoch == m.Standing().ConfigEpoch && msg.Flags&gossip.Primary != 0 {
					other := *msg
					other.ConfigEpoch--
					msg = &other
				}
				m.Receive(l, link, msg)
			}},
		},
		{
			invariant: ServedAgain, rule: "replicas hold elections", seeds: 20,
			settings: func(s *gossip.Settings) { s.NoFailover = true },
		},
		{
			invariant: MinorityStops, rule: "a node that is silent for a node timeout is suspected", seeds: 100,
			settings: func(s *gossip.Settings) { s.TimeoutMillis *= 10 },
		},
		{
			invariant: RestartsFromDisk, rule: "nodes.conf is complete", seeds: 20,
			broken: broken{file: func(f *gossip.File) { f.Members = f.Members[1:] }},
		},
		{
			invariant: NoPanic, rule: "every message is handled", seeds: 20,
			broken: broken{receive: func(m Machine, l gossip.Local, link gossip.Link, msg *gossip.Message) {
				if msg.Type == gossip.Fail {
					panic("unexpected")
				}
				m.Receive(l, link, msg)
			}},
		},
	} {
		t.Run(string(test.invariant), func(t *testing.T) {
			t.Parallel()
			seen := map[Invariant]int{}
			for seed := range test.seeds {
				r := Run(Options{Seed: seed, Nodes: test.nodes, New: func(id gossip.Identity, s gossip.Settings, seed uint64) Machine {
					if test.settings != nil {
						test.settings(&s)
					}
					b := test.broken
					b.Machine = gossip.New(id, s, seed)
					return &b
				}})
				if r.Violation == nil {
					continue
				}
				seen[r.Violation.Invariant]++
				if r.Violation.Invariant == test.invariant {
					t.Logf("seed %d: %s", seed, r.Violation.Text)
					return
				}
			}
			t.Errorf("none of %d seeds detected that the rule %q is broken; other violations: %v", test.seeds, test.rule, seen)
		})
	}
}
