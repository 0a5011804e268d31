package sim

import (
	"math"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/server/internal/raft"
)

// TestRaftBrokenRules breaks rules on purpose. At least one run must detect
// each broken rule.
func TestRaftBrokenRules(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		rule, notice string
		options      Options
	}{
		{"a lease expires", "both accept writes", Options{Break: func(m *raft.Message) {
			if m.Grant != nil && m.Grant.Lease > 0 {
				m.Grant.Lease += int64(5 * time.Second)
			}
		}}},
		{"a lease is valid only once the node has caught up with the grant", "both accept writes", Options{Break: func(m *raft.Message) {
			if m.Grant != nil {
				m.Grant.Index = 0
			}
		}}},
		{"a new leader learns when the old leader last had a majority", "both accept writes", Options{Break: func(m *raft.Message) {
			if m.Beat != nil {
				m.Beat.Before = math.MaxInt64 / 2
			}
		}}},
		{"nodes report to the leader", "does not serve", Options{Break: func(m *raft.Message) { m.Beat = nil }}},
	} {
		t.Run(test.rule, func(t *testing.T) {
			const seeds = 400
			for seed := range uint64(seeds) {
				o := test.options
				o.Seed = seed
				v := RunRaft(o).Violation
				if v == nil {
					continue
				}
				t.Logf("seed %d: %s", seed, v.Text)
				if strings.Contains(v.Text, test.notice) {
					return
				}
			}
			t.Errorf("none of %d seeds detected the broken rule", seeds)
		})
	}
}

// TestRaftReplay checks that the same seed gives the same run.
func TestRaftReplay(t *testing.T) {
	testkit.Long(t)
	for seed := range uint64(5) {
		first, second := RunRaft(Options{Seed: seed, Record: true}), RunRaft(Options{Seed: seed, Record: true})
		if first.Transcript != second.Transcript || first.Messages != second.Messages {
			t.Errorf("two runs with seed %d differ; first:\n%s\nsecond:\n%s", seed, first.Transcript, second.Transcript)
		}
	}
}
