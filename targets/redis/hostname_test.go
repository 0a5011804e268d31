package redis

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/targets/admin"
)

func TestOnlyAPromotedReplicaIsAccepted(t *testing.T) {
	info := func(text string) serverinfo.Info { return serverinfo.Parse(strings.ReplaceAll(text, " ", "\r\n")) }
	h := history{}
	h.learn(info("role:master master_replid:aa master_repl_offset:100"))
	h.learn(info("role:master master_replid:aa master_repl_offset:900"))
	h.learn(info("role:master master_replid:00 master_repl_offset:0"))
	h.learn(info("role:slave master_replid:cc master_repl_offset:0"))
	for text, want := range map[string]string{
		"role:master master_replid:bb master_replid2:aa second_repl_offset:101": "",
		"role:master master_replid:bb master_replid2:aa second_repl_offset:100": "before the run",
		"role:slave master_replid:bb master_replid2:aa second_repl_offset:500":  "is a replica",
		"role:master master_replid:bb master_replid2:00 second_repl_offset:500": "does not descend",
		"role:master master_replid:bb master_replid2:cc second_repl_offset:500": "does not descend",
		"role:master master_replid:aa master_replid2:00 second_repl_offset:-1":  "does not descend",
		"role:master master_replid:aa master_replid2:aa second_repl_offset:500": "does not descend",
		"role:master master_replid:bb master_replid2:aa":                        "does not say",
		"master_replid:bb master_replid2:aa second_repl_offset:500":             "does not say",
	} {
		if err := h.checkPromoted(info(text)); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// TestNameLeadsToAnotherServer points a name at an unrelated server, and then at the replica.
func TestNameLeadsToAnotherServer(t *testing.T) {
	testkit.LongButRaced(t)
	addr := peer.Start(t, "--repl-diskless-sync-delay", "0")
	_, port, _ := net.SplitHostPort(addr)
	old := peer.Dial(t, addr)
	beside := func(host string) *peer.Conn { // a name has no port, so all servers need the same
		conn := peer.Dial(t, peer.Start(t))
		if err := conn.Value("CONFIG", "SET", "bind", host).Err(); err != nil {
			t.Skipf("this system has no loopback address %s: %v", host, err)
		}
		if err := conn.Value("CONFIG", "SET", "port", port).Err(); err != nil {
			t.Fatal(err)
		}
		return conn
	}
	stranger, replica := beside("127.0.0.2"), beside("127.0.0.3")
	const key = "slotbench:1:key"
	old.Do("SET", key, "ours")
	stranger.Do("SET", key, "theirs")
	replica.Do("REPLICAOF", "127.0.0.1", port)
	testkit.Until(t, "the replica has the key", func() bool { return replica.Value("GET", key).Text == "ours" })

	var lastByte atomic.Int32
	c, err := Attach(t.Context(), "redis://cache.test:"+port, AttachOptions{FollowName: true, Resolve: func(context.Context, string, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, byte(cmp.Or(lastByte.Load(), 1))})}, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	awaitSwitch := func(to, refused string) {
		t.Helper()
		testkit.Eventually(t, func() error {
			all := c.(*cluster).Switches()
			if len(all) != 1 || all[0].To != to+":"+port || all[0].Refused != refused || all[0].NameChanged.IsZero() {
				return fmt.Errorf("switches %+v, want one to %s, refused for %q", all, to, refused)
			}
			return nil
		})
	}
	cleanUp := func() []string {
		return admin.RemoveKeys(t.Context(), c, &admin.RunChanges{Schema: admin.ChangesSchema, Prefix: "slotbench:1:"}).Stuck
	}

	lastByte.Store(2)
	old.Send([]string{"SHUTDOWN", "NOSAVE", "NOW"})
	awaitSwitch("127.0.0.2", "its replication id does not descend from the old primary's")
	if stuck := cleanUp(); len(stuck) == 0 || stranger.Value("GET", key).Text != "theirs" {
		t.Errorf("the clean-up has used the unrelated server; it reports %q", stuck)
	}
	lastByte.Store(3)
	awaitSwitch("127.0.0.3", "it is a replica")
	replica.Do("REPLICAOF", "NO", "ONE")
	awaitSwitch("127.0.0.3", "")
	if stuck := cleanUp(); len(stuck) > 0 || replica.Value("DBSIZE").Text != "0" || c.Access().Primary() != "127.0.0.3:"+port {
		t.Errorf("the clean-up has not used the promoted replica; it reports %q", stuck)
	}
}

// TestNameLeadsToTheSameServer moves a server to another address, and its name with it.
func TestNameLeadsToTheSameServer(t *testing.T) {
	addr := peer.Start(t)
	_, port, _ := net.SplitHostPort(addr)
	conn := peer.Dial(t, addr)
	var lastByte atomic.Int32
	c, err := Attach(t.Context(), "redis://cache.test:"+port, AttachOptions{FollowName: true, Resolve: func(context.Context, string, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, byte(cmp.Or(lastByte.Load(), 1))})}, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	if err := conn.Value("CONFIG", "SET", "bind", "127.0.0.2").Err(); err != nil {
		t.Skipf("this system has no loopback address 127.0.0.2: %v", err)
	}
	conn.Do("CLIENT", "KILL", "TYPE", "normal")
	lastByte.Store(2)
	testkit.Until(t, "the target uses the new address", func() bool { return c.Access().Primary() == "127.0.0.2:"+port })
}
