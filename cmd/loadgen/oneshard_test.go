package main

import (
	"slices"
	"syscall"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// With one shard, only the promoted replica can tell who has the slots. It takes over at once,
// so that hardly a request fails.
func TestTheLoadFollowsAFailoverOfTheOnlyShard(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	options := []string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}
	addrs := []string{peer.Start(t, options...), peer.Start(t, options...)}
	cluster := peer.DialCluster(t, addrs...)
	cluster.Form("0-16383")
	cluster.Replicate(1, 0)
	awaitReads := func(node *peer.Conn) {
		testkit.Until(t, "the node serves the load", func() bool {
			return serverinfo.Parse(node.Text("INFO", "commandstats")).Subfields("cmdstat_get").Int("calls") > 500
		})
	}
	p := start(t, "run", addrs[0], "--keys", "100", "--rate", "200", "-c", "2", "--warmup", "0s", "--duration", "1h", "--files=false", "--format", "json")
	awaitReads(cluster[0])
	cluster[0].Send([]string{"SHUTDOWN", "NOSAVE", "NOW"})
	cluster[1].Await("master_link_status:down", "INFO", "replication")
	cluster[1].Text("CLUSTER", "FAILOVER", "TAKEOVER")
	awaitReads(cluster[1])
	if err := p.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	p.wait()
	if events := p.record().Events; !slices.ContainsFunc(events, func(e results.Event) bool { return e.Successor == addrs[1] }) {
		t.Errorf("no event names the promoted replica: %+v", events)
	}
	for _, key := range cluster[1].Keys() {
		if cluster[1].Value("PTTL", key).Text == "-1" { // the run's lock stays until it expires
			t.Errorf("%s is left", key)
		}
	}
}
