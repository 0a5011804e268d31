package main

import (
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
)

func TestFixedKeyIsPreloadedWhereThatIsAllowed(t *testing.T) {
	testkit.Long(t)
	for _, c := range []struct {
		name, setup, flags string
		hits, advises      bool
	}{
		{name: "empty server", hits: true},
		{name: "among other keys", setup: "SET big theirs", flags: "--allow-data", hits: true},
		{name: "the user's key", setup: "SET big theirs", flags: "--allow-data --keep --key-prefix=", hits: true},
		{name: "the user's prefix", flags: "--keep --key-prefix mine:", advises: true},
		{name: "no preload", flags: "--preload none"},
		{name: "a user who only reads", setup: "ACL SETUSER default -@write", advises: true},
		{name: "no SCAN for the clean-up", setup: "ACL SETUSER default -scan", advises: true},
		{name: "a server that refuses writes", setup: "CONFIG SET min-replicas-to-write 1", advises: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newApplication(t)
			if c.setup != "" {
				a.do(a.admin, lists.Map(strings.Fields(c.setup), func(word string) any { return word })...)
			}
			before := a.admin.DBSize(t.Context()).Val()
			code, said := a.run(append(commands("GET big"), strings.Fields(c.flags)...)...)
			hits, _ := strconv.Atoi(a.admin.InfoMap(t.Context(), "stats").Item("Stats", "keyspace_hits"))
			if code != 0 || (hits >= 400) != c.hits || strings.Contains(said, "add a --preload") != c.advises {
				t.Errorf("exit code %d and %d hits, want %+v: %s", code, hits, c, said)
			}
			if after := a.admin.DBSize(t.Context()).Val(); after != before {
				t.Errorf("%d keys are left, want %d", after, before)
			}
			if before > 0 && a.admin.Get(t.Context(), "big").Val() != "theirs" {
				t.Error("the user's key has changed")
			}
		})
	}
}
