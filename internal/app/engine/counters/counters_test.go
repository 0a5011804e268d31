package counters

import (
	"strings"
	"testing"

	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

func TestCompare(t *testing.T) {
	type stats = serverinfo.Stats
	for name, c := range map[string]struct {
		change func(*Claim, *stats)
		want   string // the findings that do not agree, or why there are none
	}{
		"ordinary":         {func(*Claim, *stats) {}, ""},
		"a proxy answers":  {func(_ *Claim, s *stats) { s.Commands, s.Hits = 600, 200 }, "requests disagrees, hits disagrees"},
		"misses as hits":   {func(c *Claim, _ *stats) { c.Hits, c.Misses = 1000, 0 }, "hits disagrees"},
		"undecided":        {func(c *Claim, _ *stats) { c.Misses, c.Undecided = 0, 300 }, ""},
		"more misses":      {func(_ *Claim, s *stats) { s.Misses = 900 }, "hits disagrees"},
		"another client":   {func(_ *Claim, s *stats) { s.Commands, s.Misses = 1700, 900 }, "requests others, hits others"},
		"a small client":   {func(c *Claim, s *stats) { c.WithKeys, s.Commands, s.Hits = 1030, 1140, 730 }, "requests others, hits others"},
		"the run's locks":  {func(c *Claim, s *stats) { c.WithKeys, c.LockCommands, c.LockHits, s.Hits = 1100, 100, 40, 740 }, ""},
		"scripts":          {func(c *Claim, s *stats) { c.Open, s.Commands, s.Misses = true, 1700, 900 }, "hits others"},
		"hits unknown":     {func(_ *Claim, s *stats) { s.Hits, s.Misses = -1, -1 }, ""},
		"hits always zero": {func(_ *Claim, s *stats) { s.Hits, s.Misses = 0, 0 }, ""},
		"reset":            {func(_ *Claim, s *stats) { s.Commands, s.Accepted = 500, 0 }, "the statistics of a:1 were reset"},
		"cached INFO":      {func(_ *Claim, s *stats) { s.Commands = 100 }, "INFO of a:1 did not change, as if it were cached"},
		"another backend":  {func(_ *Claim, s *stats) { s.Commands, s.RunID = 600, "b" }, "another process answered INFO at a:1 afterwards"},
		"demoted":          {func(_ *Claim, s *stats) { s.Commands, s.Replica = 600, true }, "servers joined, left or changed roles"},
		"no commands":      {func(_ *Claim, s *stats) { s.Commands = -1 }, "a:1 reports no count of its commands"},
		"flushed":          {func(_ *Claim, s *stats) { s.Keys = 0 }, "keys disagrees"},
		"evicted":          {func(_ *Claim, s *stats) { s.Keys, s.Evicted = 0, 500 }, ""},
		"expired":          {func(_ *Claim, s *stats) { s.Keys, s.Expired = 0, 500 }, "expirations disagrees"},
	} {
		claim := Claim{Succeeded: 1000, Commands: 1050, LoadCommands: 1000, WithKeys: 1000, Hits: 700, Misses: 300}
		after := stats{Addr: "a:1", Commands: 1110, Hits: 700, Misses: 300, Keys: 500, Accepted: 9}
		c.change(&claim, &after)
		out := Compare(claim, []stats{{Addr: "a:1", Commands: 100, Keys: 500, Accepted: 5}}, []stats{after})
		var got []string
		for _, f := range out.Findings {
			if f.Outcome != results.Agrees {
				got = append(got, f.Figure+" "+f.Outcome)
			}
		}
		if text := out.NotCompared + strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: %q, want %q", name, text, c.want)
		}
	}
}

func TestNoRequests(t *testing.T) {
	for name, c := range map[string]struct {
		succeeded, candidates, hits, replicas int64
		replicaSeen, writes, want             bool
	}{
		"only the lock arrives": {succeeded: 1000, candidates: 10, want: true},
		"a request arrives":     {succeeded: 1000, candidates: 16},
		"as few as the lock's":  {succeeded: 10, candidates: 10},
		"stored values":         {succeeded: 1000, hits: 1},
		"an unseen replica":     {succeeded: 1000, replicas: 1},
		"writes, and a replica": {succeeded: 1000, replicas: 1, writes: true, want: true},
		"replicas unknown":      {succeeded: 1000, replicas: -1},
		"a replica is counted":  {succeeded: 1000, replicas: 1, replicaSeen: true, want: true},
	} {
		reading := func(commands int64) []serverinfo.Stats {
			nodes := []serverinfo.Stats{{Commands: commands, Copies: c.replicas}}
			if c.replicaSeen {
				nodes = append(nodes, serverinfo.Stats{Commands: commands, Replica: true})
			}
			return nodes
		}
		claim := Claim{Succeeded: c.succeeded, Hits: c.hits, Candidates: &c.candidates, LockCommands: 15, Writes: c.writes}
		if got := Compare(claim, reading(100), reading(2000)).NoRequests; got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestWhoseKeysHaveVanished(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Claim)
		left   int64 // of 1,000 keys, 400 of which the run has preloaded
		want   bool
	}{
		"none is missing":                {func(*Claim) {}, 1000, false},
		"the run is alone":               {func(*Claim) {}, 900, true},
		"the servers held others' keys":  {func(c *Claim) { c.OwnsKeys = false }, 0, false},
		"the user's program ran":         {func(c *Claim) { c.RunsPrograms = true }, 0, false},
		"a later client removes its own": {func(c *Claim) { c.WithKeys = 3000 }, 400, false},
		"a later client removes more":    {func(c *Claim) { c.WithKeys = 3000 }, 399, true},
	} {
		claim := Claim{Succeeded: 1000, Commands: 1050, LoadCommands: 1000, WithKeys: 1000, OwnsKeys: true, Preloaded: 400}
		c.change(&claim)
		before := []serverinfo.Stats{{Commands: 100, Keys: 1000}}
		after := []serverinfo.Stats{{Commands: 1110, Keys: c.left}}
		if got := Compare(claim, before, after); got.OwnKeysVanished != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
