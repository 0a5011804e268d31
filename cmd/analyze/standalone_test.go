package main

import (
	"math"
	"testing"

	"slotbench/internal/redis/peer"
)

// These names all fall into the upper half of the slots: three nodes get 0, 65 and 135.
const rateLimits = "for i = 1, 200 do r('SET', 'user:' .. i .. ':rate_limit', 'v') end"

func TestAStandaloneDumpIsWhole(t *testing.T) {
	peer.Each(t, []*peer.Server{peer.Redis8, peer.Valkey}, func(t *testing.T, server *peer.Server) {
		s := dialServer(t, server.Start(t))
		s.lua(rateLimits)
		dump := s.save()
		summary := writeFile(t, "part", expect(t, []string{"keys", "--partial", dump}))
		for _, input := range []string{dump, summary} {
			if r := keysReport(t, "", input); r.CoveredSlots != "" || math.Abs(r.Skew.Keys.MaxOverMean-2.025) > 1e-9 {
				t.Errorf("%s: a skew of %g in the slots %q", input, r.Skew.Keys.MaxOverMean, r.CoveredSlots)
			}
		}
		expect(t, []string{"schemes", dump, "--timing=1ms", "--virtual=1", "--format=json"}, "!hash_slots_left_out", "!missing_keys")
	})
}

func TestADumpWithoutThatProofMayBeAPart(t *testing.T) {
	const selectDB = "\xfe\x00"
	for name, aux := range map[string][]string{
		"Redis 7.2":      {"redis-ver", "7.2.4"},
		"Valkey's shard": {"valkey-ver", "8.1.0", "slot-info", "9000,1,0"},
	} {
		file, magic := rdbOf(numbered("user:%d:rate_limit", 200, 1), aux...), len("REDIS0010")
		dump := writeFile(t, "dump.rdb", file[:magic]+selectDB+file[magic:])
		if keysReport(t, "", dump).CoveredSlots == "" {
			t.Errorf("%s passes for a whole keyspace", name)
		}
	}
}
