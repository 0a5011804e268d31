package keycopy

import (
	"errors"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// TestSwappedAddresses leads the address of each of two nodes to the other. Every kind of
// connection must notice that, with or without ids, and none may object to the right way.
func TestSwappedAddresses(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addrs := redistest.LaunchWith(t, redis.LaunchOptions{Product: "redis", Nodes: 2}).Access().Addrs
	url := "redis://" + addrs[0]
	peer.Dial(t, addrs[0]).Text("SET", "b", "in slot 3300")
	swapped := func(addr string) string { return map[string]string{addrs[0]: addrs[1], addrs[1]: addrs[0]}[addr] }
	for _, rule := range []string{"+cluster|myid", "-cluster|myid"} {
		for _, addr := range addrs {
			peer.Dial(t, addr).Text("ACL", "SETUSER", "default", rule)
		}
		for _, reach := range []func(string) string{nil, swapped} {
			check := func(kind string, err error) {
				t.Helper()
				if _, wrong := errors.AsType[nodeidentity.WrongNode](err); wrong != (reach != nil) || (reach == nil && err != nil) {
					t.Errorf("%s, swapped: %v: %s: %v", rule, reach != nil, kind, err)
				}
			}
			source, err := redis.Connect(t.Context(), url, redis.AttachOptions{Reach: reach, AnyState: true})
			if err != nil {
				t.Fatal(err)
			}
			defer source.Close()
			_, err = Copy(t.Context(), Running(source), start(t).nodes(), Options{Verify: true})
			check("copy", err)
			for _, addr := range addrs {
				check("pipeline", connectOnce(t, source.Access(), addr))
			}
			for _, o := range []keyset.Options{{}, {Replication: true}, {Monitor: 1, MonitorOnly: true}} {
				o.Access.Reach = reach
				_, err = keyset.Read(t.Context(), []string{url}, o)
				check("analyze", err)
			}
		}
	}
}

func connectOnce(t *testing.T, access targets.Access, addr string) error {
	conn, err := nodes.Connect(t.Context(), access, addr)
	if err == nil {
		conn.Close()
	}
	return err
}
