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
		says               string
	}{
		{name: "empty server", hits: true},
		{name: "among other keys", setup: "SET big theirs", flags: "--allow-data", hits: true, says: `its own "big", preloaded under a prefix: to read your keys, use --allow-data`},
		{name: "the user's key", setup: "SET big theirs", flags: "--allow-data --keep --key-prefix=", hits: true},
		{name: "the user's prefix", flags: "--keep --key-prefix mine:", advises: true},
		{name: "no preload", flags: "--preload none"},
		{name: "a user who only reads", setup: "ACL SETUSER default -@write", advises: true, says: "hides existing keys: to read them, use --allow-data"},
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
			if !strings.Contains(said, c.says) {
				t.Errorf("want %q in: %s", c.says, said)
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

func TestFixedKeyEvictsNothing(t *testing.T) {
	testkit.Long(t)
	a := newApplication(t)
	a.do(a.admin, "SET", "theirs", "value")
	a.do(a.admin, "CONFIG", "SET", "maxmemory", "8mb")
	code, said := a.run(append(commands("GET big"), "--value-size", "3MB", "--allow-data", "--allow-eviction")...)
	if code != 0 || !strings.Contains(said, "keys_unwritten") {
		t.Errorf("exit code %d, want a run without the key: %s", code, said)
	}
}

func TestAllSystemsOrNoneGetTheFixedKey(t *testing.T) {
	testkit.Long(t)
	for _, line := range []string{
		"run A B --runs 2 --rate 500 --duration 200ms --warmup 0s",
		"sweep A B --vary pipeline=1,2 --runs 1 --rate 500 --duration 200ms --warmup 0s",
		"capacity A B --slo p99<1s --searches 1 --resolution 0.4 --trial 200ms --hold 0s --warmup 0s",
	} {
		for permission, wantsHits := range map[string]bool{"+@write": true, "-@write": false} {
			t.Run(strings.Fields(line)[0]+permission, func(t *testing.T) {
				a, b := newApplication(t), newApplication(t)
				b.do(b.admin, "ACL", "SETUSER", "default", permission)
				args := strings.Fields(strings.NewReplacer("A", a.url, "B", b.url).Replace(line))
				p := start(t, append(args, "--command", "GET big", "-c", "2")...)
				if code := p.wait(); code != 0 {
					t.Fatalf("exit code %d: %s", code, p.stderr.String())
				}
				for _, system := range []*application{a, b} {
					stats := system.admin.InfoMap(t.Context(), "stats")
					hits, _ := strconv.Atoi(stats.Item("Stats", "keyspace_hits"))
					misses, _ := strconv.Atoi(stats.Item("Stats", "keyspace_misses"))
					if (hits > misses) != wantsHits {
						t.Errorf("%s has %d hits and %d misses", system.url, hits, misses)
					}
				}
			})
		}
	}
}
