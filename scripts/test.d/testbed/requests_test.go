package testbed

import (
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/peer/staging"
)

const balancing = watching + ", analyze balance --apply"

var requestRows = []row{
	{name: "analyze balance counts requests", rights: balancing + ", loadgen run, " + anyWorkload, on: clusters, ci: cluster, check: oneSkew},
	{name: "analyze balance beside closed replicas", rights: balancing, on: only(cluster), ci: cluster, check: closedReplicas},
	{
		name: "analyze balance without MONITOR", rights: "analyze balance --apply, +cluster|slot-stats", on: only(least), ci: least,
		servers: peer.Servers[1:], args: []string{"--cluster-slot-stats-enabled", "yes"},
		check: func(s *site) {
			s.App.AddHotSpots()
			s.says(s.run("analyze balance URL --by ops --count-for 2s --apply"), "slot skew by CPU time is", "No slot moves", "!slot skew by ops")
		},
	},
	{name: "analyze keys counts a replica's reads", rights: watching, on: only(sentinel), ci: sentinel, check: func(s *site) {
		out := s.run("analyze keys URL --monitor 3s --format json")
		s.says(out, "!replica_not_watched")
		// A round has six requests, of which the replica serves one, and writes five keys.
		if perWrite := s.field(out, "ops")[0].(float64) / s.field(out, "writes")[0].(float64); math.Abs(perWrite-1.2) > 0.1 {
			s.t.Errorf("%.2f requests for each written key, want 1.2", perWrite)
		}
	}},
}

// oneSkew holds each route to the skew by requests against the application's own count.
func oneSkew(s *site) {
	s.App.AddHotSpots()
	before := s.App.Requests()
	skews := map[string]any{
		"keys":    s.field(s.run("analyze keys URL --monitor 4s --format json"), "skew.ops.node_max_over_mean")[0],
		"balance": s.field(s.run("analyze balance URL --by ops --count-for 4s --format json"), "ops_sample.before.estimate")[0],
	}
	s.run("analyze record URL --duration 4s")
	own := s.App.Requests()
	for i := range own {
		own[i] -= before[i]
	}
	skews["recording"] = s.field(s.run("analyze keys recording --format json"), "skew.ops.node_max_over_mean")[0]
	s.run("loadgen replay recording --target URL CONSENT" + patient)
	skews["replay"] = s.succeeded()[0].Skew.Ops.MaxOverMean

	truth := float64(len(own)) * float64(slices.Max(own)) / float64(lists.Sum(own))
	s.t.Logf("the application counts a skew of %.3f: %v", truth, skews)
	for route, skew := range skews {
		if math.Abs(skew.(float64)/truth-1) > 0.05 {
			s.t.Errorf("%s has a skew of %.3f, and the application %.3f", route, skew, truth)
		}
	}
}

// closedReplicas forbids MONITOR only on the replicas. The table demands that no slot has moved.
func closedReplicas(s *site) {
	s.App.AddHotSpots()
	for _, replica := range s.Nodes[len(s.Primaries()):] {
		replica.Text("ACL", "SETUSER", staging.User, "-monitor")
	}
	s.says(s.run("analyze balance URL --by ops --count-for 2s --apply"), "lacks the reads on a replica", "NOPERM")
	s.run("analyze record URL --duration 2s")
	s.write("summary", s.run("analyze keys URL --monitor 2s --partial").stdout)
	s.write("both", s.run("analyze keys recording --partial").stdout)
	for _, saved := range []string{"recording", "summary", "both"} {
		s.says(s.run("analyze plan "+saved+" --by ops"), "lacks the reads on a replica")
	}
}
