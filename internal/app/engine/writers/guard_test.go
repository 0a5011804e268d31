package writers

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets/admin"
	"slotbench/targets/redis"
)

// The outcomes of a look.
const (
	none    = "none"
	found   = "found"
	unknown = "unknown"
)

func outcome(err error) string {
	switch {
	case err == nil:
		return none
	case errors.Is(err, ErrFound):
		return found
	}
	return unknown
}

// send sends commands that are separated by semicolons.
func send(t *testing.T, c *peer.Conn, commands string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		if reply := c.Do(strings.Fields(command)...); reply[0] == '-' {
			t.Fatalf("%s: %s", command, reply)
		}
	}
}

// guardAt returns the guard of a run under the prefix "own:". It does not wait when it starts a watch.
func guardAt(t *testing.T, url string, o Options) *Guard {
	t.Helper()
	cluster, err := redis.Attach(t.Context(), url, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close(context.Background()) })
	topology, err := cluster.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	o.Prefix = "own:"
	g := NewGuard(targetstate.Target{Cluster: cluster, Topology: topology}, o)
	g.lookTime = 0
	t.Cleanup(g.Close)
	return g
}

// TestWritesUnderLoad sends commands between the start of a run and its failover.
func TestWritesUnderLoad(t *testing.T) {
	testkit.Long(t)
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		addr := server.Start(t, "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes")
		host, port, _ := net.SplitHostPort(addr)
		replica := peer.Dial(t, server.Start(t, "--replicaof", host, port))
		primary := peer.Dial(t, addr)
		send(t, primary, "SET idle 1;DEBUG SET-ACTIVE-EXPIRE 0") // a key then expires when it is read
		replica.Await(":1", "EXISTS", "idle")
		primary.Await("state=online", "INFO", "replication")
		const expires = "GET session"
		for _, c := range []struct {
			commands string
			o        Options
			want     string
		}{
			{"SET own:1 1;DEL own:1;SET " + admin.LockKey + " 1", Options{}, none},
			{"GET idle;EVAL return(redis.call('get','idle')) 0;PUBLISH news 1", Options{}, none},
			{"SET order 1", Options{}, found},
			{"DEL order;SET order 1", Options{AllowUnknown: true}, found},
			{"SELECT 5;INCR orders", Options{}, found},
			{"EVAL return(redis.call('incr','orders')) 0", Options{}, found},
			{"MULTI;LPUSH jobs 1;RPOP jobs;EXEC", Options{}, found},
			{"SET order 1", Options{Unconfined: true}, none},
			{expires, Options{}, none},
			{expires + ";SET order 1", Options{}, found},
			{expires, Options{KeysVanish: true}, unknown},
			{expires, Options{KeysVanish: true, AllowUnknown: true}, none},
		} {
			g := guardAt(t, "redis://"+addr, c.o)
			g.loaded = true
			send(t, primary, "SELECT 0;SET session 1 PX 1;WAIT 1 0")
			g.Restart(t.Context())
			if strings.HasPrefix(c.commands, expires) {
				primary.Await(":0", "EXISTS", "session")
			}
			send(t, primary, c.commands+";SET own:last 1;WAIT 1 0")
			if err := g.Check(t.Context()); outcome(err) != c.want {
				t.Errorf("%s with %+v: %v, want %s", c.commands, c.o, err, c.want)
			}
			if clients := primary.Text("INFO", "clients"); !strings.Contains(clients, "tracking_clients:0") {
				t.Error("the measured server names the keys, although it has a replica")
			}
			g.Close()
		}
	})
}

// TestSurvey looks at a server whose only other client is idle.
func TestSurvey(t *testing.T) {
	addr := peer.Start(t)
	other := peer.Dial(t, addr)
	for _, c := range []struct{ last, rules, want string }{
		{"GET a", "~* +@all", none},
		{"SET " + admin.LockKey + " 1;MULTI;GET a;EXEC", "~* +@all", none}, // nothing else was ever written
		{"EVAL return(1) 0", "~* +@all", none},
		{"SET a 1", "~* +@all", found},
		{"EVAL return(1) 0", "~* +@all", unknown},
		{"MULTI;INCR a;EXEC", "~* +@all", unknown},
		{"GET a", "~* +@all -@dangerous +info", none},
		{"GET a", "~* +@all -client|tracking", unknown},
		{"SET a 1", "~* +@all -client|tracking", found},
		{"GET a", "~own:* +@all", unknown},
	} {
		send(t, other, "ACL SETUSER bench reset on >secret "+c.rules+";"+c.last)
		o := Options{LockWrites: func() int64 { return 1 }}
		if err := guardAt(t, "redis://bench:secret@"+addr, o).Survey(t.Context()); outcome(err) != c.want {
			t.Errorf("after %s, with the rules %s: %v, want %s", c.last, c.rules, err, c.want)
		}
	}
}

// TestInterruptedWatch closes the guard's connection, as Sentinels do.
func TestInterruptedWatch(t *testing.T) {
	addr := peer.Start(t)
	other := peer.Dial(t, addr)
	g := guardAt(t, "redis://"+addr, Options{})
	g.loaded = true
	g.o.Prefix = "" // of a run that only reads
	g.Restart(t.Context())
	for _, step := range []struct{ commands, want string }{
		{"CLIENT KILL TYPE normal", none},
		{"SET order 1", found},             // by the new watch
		{"CLIENT KILL TYPE normal", found}, // it is not forgotten
	} {
		send(t, other, step.commands)
		if err := g.Check(t.Context()); outcome(err) != step.want {
			t.Errorf("after %s: %v, want %s", step.commands, err, step.want)
		}
	}
	g.Restart(t.Context())
	send(t, other, "ACL SETUSER default -client|tracking;CLIENT KILL TYPE normal")
	if err := g.Check(t.Context()); outcome(err) != unknown {
		t.Errorf("without a watch: %v, want %s", err, unknown)
	}
}

// TestConsumerGroups has a worker whose commands make the server name no key.
func TestConsumerGroups(t *testing.T) {
	addr := peer.Start(t)
	worker := peer.Dial(t, addr)
	send(t, worker, "XADD jobs 1-1 a 1;XADD jobs 2-1 a 1;XGROUP CREATE jobs g 0")
	for _, c := range []struct {
		commands string
		o        Options
		want     string
	}{
		{"XREAD STREAMS jobs 0;XPENDING jobs g;XINFO GROUPS jobs", Options{}, none},
		{"XREADGROUP GROUP g c STREAMS jobs >", Options{}, found},
		{"XCLAIM jobs g d 0 1-1", Options{}, found},
		{"XACK jobs g 1-1", Options{}, found},
		{"XACK jobs g 2-1", Options{UsesGroups: true}, none},
		{"SET order 1", Options{UsesGroups: true}, found},
	} {
		g := guardAt(t, "redis://"+addr, c.o)
		g.loaded = true
		g.Restart(t.Context())
		send(t, worker, c.commands)
		if err := g.Check(t.Context()); outcome(err) != c.want {
			t.Errorf("%s with %+v: %v, want %s", c.commands, c.o, err, c.want)
		}
	}
}

// TestHandover writes to a primary after the order of a failover. The Sentinels then close its connections.
func TestHandover(t *testing.T) {
	addr := peer.Start(t)
	other := peer.Dial(t, addr)
	for _, c := range []struct{ commands, primary, want string }{
		{"SET own:1 1", "another:1", ""},
		{"SET order 1;SET own:1 1;SET bill 1", "another:1", `"order" has changed; 2 changes`},
		{"SET order 1", addr, ""}, // the order had no effect
	} {
		g := guardAt(t, "redis://"+addr, Options{KeyNames: true})
		g.loaded = true
		if err := g.BeginHandover(t.Context()); err != nil {
			t.Fatal(err)
		}
		g.Restart(t.Context())
		send(t, other, c.commands)
		_ = g.handover.catchUp(t.Context())
		send(t, other, "CLIENT KILL TYPE normal")
		err := g.EndHandover(t.Context(), c.primary)
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", c.commands, err, c.want)
		}
	}
}

// TestNewLookAfterTheLoad has an application that writes under the run's prefix.
func TestNewLookAfterTheLoad(t *testing.T) {
	addr := peer.Start(t)
	g := guardAt(t, "redis://"+addr, Options{SharedPrefix: true})
	g.loaded = true
	g.Restart(t.Context())
	g.EndLoad()
	if err := g.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	send(t, peer.Dial(t, addr), "SET own:order 1")
	if err := g.Check(t.Context()); outcome(err) != found {
		t.Errorf("%v, want %s", err, found)
	}
}

// TestExpiringFieldsHideNoWriter lets five fields expire, for which the server names their hash once.
func TestExpiringFieldsHideNoWriter(t *testing.T) {
	peer.Each(t, []*peer.Server{peer.Redis8, peer.Valkey}, func(t *testing.T, server *peer.Server) {
		addr := server.Start(t, "--enable-debug-command", "yes")
		other := peer.Dial(t, addr)
		send(t, other, "DEBUG SET-ACTIVE-EXPIRE 0;HSET visit lasting 1;HSETEX visit PX 50 FIELDS 5 a 1 b 1 c 1 d 1 e 1")
		g := guardAt(t, "redis://"+addr, Options{})
		g.Restart(t.Context())
		send(t, other, "DEBUG SET-ACTIVE-EXPIRE 1")
		other.Await(":1", "HLEN", "visit")
		for _, step := range []struct{ commands, want string }{
			{"HSET visit lasting 2", unknown},
			{"SET order 1", found},
			{"ACL SETUSER default -type", unknown},
		} {
			send(t, other, step.commands)
			if err := g.Check(t.Context()); outcome(err) != step.want {
				t.Errorf("after %s: %v, want %s", step.commands, err, step.want)
			}
		}
		send(t, other, "MSET a 1 b 1 c 1 d 1 e 1")
		if err := g.Check(t.Context()); outcome(err) != found {
			t.Errorf("with more changes than expired fields: %v, want %s", err, found)
		}
	})
}
