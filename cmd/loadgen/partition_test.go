package main

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/products"
)

// TestPartition cuts off a primary until its replica has taken over. Meanwhile
// the primary acknowledges writes, which are lost afterwards. If each write
// waits for a replica, no write may be lost.
func TestPartition(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	server := peer.Binary(t)
	for name, flags := range map[string][]string{
		"redis":           {"--target", products.Redis, "--binary", server},
		"redis with WAIT": {"--target", products.Redis, "--binary", server, "--wait-replicas", "1", "--wait-limit", "200ms"},
		"reference":       {"--target", products.Reference},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := start(t, append([]string{"run", "--replicas", "1",
				"--server-arg", fmt.Sprint("cluster-node-timeout ", peer.DetectionMillis), "--event", "at=1s partition nodes=0 for=10s", "--ratio", "1:1",
				"--keys", "500", "--rate", "500", "--duration", "17s", "--warmup", "0s", "--files=false", "--format", "json", "--out", "run"}, flags...)...)
			code := p.wait()
			r := p.record()
			want := exitOK
			if r.Verdict.Status == results.Errors { // a stall can fail requests outside the outage
				want = exitFailed
			}
			if code != want || r.Partial != "" {
				t.Fatalf("exit %d, want %d; verdict %+v, partial %q:\n%s", code, want, r.Verdict, r.Partial, &p.stderr)
			}
			if !testkit.RealTime(t) { // a stall is an outage too
				r.Events = slices.DeleteFunc(r.Events, func(e results.Event) bool { return e.Text == "" })
			}
			if len(r.Events) != 1 || r.Events[0].Outcome != results.EventDone || r.Events[0].Outage == nil {
				t.Fatalf("events = %+v; want one completed event with an outage\n%s", r.Events, p.stderr.String())
			}
			e, o := r.Events[0], r.Events[0].Outage
			waits := strings.HasSuffix(name, "WAIT")
			if waits && o.LostWrites != nil && *o.LostWrites > 0 {
				t.Errorf("with WAIT, %d keys lost a write", *o.LostWrites)
			}
			if testkit.RealTime(t) { // the takeover must fit into the partition, and the return into the run
				if e.Successor == "" || o.Agreed == nil || o.Promoted == nil || o.SplitWrites == nil || o.ReturnedAs != results.ReturnedReplica {
					t.Fatalf("successor %q, outage %+v", e.Successor, o)
				}
				if waits == (*o.SplitWrites > 0) || (waits && *o.LostWrites > 0) {
					t.Errorf("the isolated side acknowledged %d writes, and %v keys lost a write; want neither with WAIT, and acknowledged writes without it", *o.SplitWrites, *o.LostWrites)
				}
			}
			if r.Target.Proxy == nil || r.Target.Proxy.RoundTripUS <= 0 {
				t.Errorf("proxy = %+v, want a measured round-trip time", r.Target.Proxy)
			}
		})
	}
}

// TestPartitionIsRefused checks partitions that can't work. Some must be
// refused before any server is launched, and others when the target is known.
func TestPartitionIsRefused(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	unused, err := net.Listen("tcp", "127.0.0.1:0") // reserves an address that the run should never connect to
	if err != nil {
		t.Fatal(err)
	}
	defer unused.Close()
	for want, flags := range map[string][]string{
		"only local nodes":     {"--target", "redis://" + unused.Addr().String()},
		"no other node":        {"--target", products.Redis, "--nodes", "1"},
		"cannot cut nodes off": {"--target", products.Reference, "--control", "pushed"},
	} {
		p := start(t, append([]string{"run", "--event", "at=1s partition nodes=0 for=1s"}, flags...)...)
		if code := p.wait(); code != exitUsage || !strings.Contains(p.stderr.String(), want) {
			t.Errorf("%v: exit %d, want %q:\n%s", flags, code, want, p.stderr.String())
		}
	}
}
