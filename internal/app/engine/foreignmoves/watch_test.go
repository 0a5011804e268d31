package foreignmoves

import (
	"context"
	"math"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/redis"
)

// twoNodes returns a cluster of real servers, and the address of its first node.
func twoNodes(t *testing.T, server *peer.Server) (peer.Cluster, string) {
	addr := server.Start(t, "--cluster-enabled", "yes")
	c := peer.DialCluster(t, addr, server.Start(t, "--cluster-enabled", "yes"))
	c.Form(peer.EvenSlots(2)...)
	return c, addr
}

// watchFrom returns a function that ends a measurement which begins now, and returns its one migration.
func watchFrom(t *testing.T, url string) (finish func() results.Migration) {
	cluster, err := redis.Attach(t.Context(), url, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close(context.Background()) })
	target := targetstate.Target{Cluster: cluster}
	if target.About, err = cluster.Describe(t.Context()); err != nil {
		t.Fatal(err)
	}
	if target.Topology, err = cluster.Topology(t.Context()); err != nil {
		t.Fatal(err)
	}
	w := NewWatch(target, 1)
	testkit.Until(t, "the slot map is read", func() bool { w.read(t.Context()); return w.history.last != nil })
	w.history.firstView = w.history.firstView.Add(-time.Minute) // or Valkey's whole second may precede it
	return func() results.Migration {
		over := make(chan struct{})
		close(over)
		w.Run(t.Context(), over)
		if len(w.Migrations()) != 1 {
			t.Fatalf("%d migrations, want 1", len(w.Migrations()))
		}
		_, m := w.Migrations()[0].Record(w.history.firstView, nil)
		return m
	}
}

func TestAtomicMigrationOfRealServers(t *testing.T) {
	testkit.Long(t)
	peer.Each(t, peer.Newer, func(t *testing.T, server *peer.Server) {
		c, addr := twoNodes(t, server)
		for _, node := range c {
			node.Text("ACL", "SETUSER", "limited", "on", ">secret", "~*", "+@all", "-cluster", "+cluster|nodes", "+cluster|info", "+cluster|slots", "+cluster|myid")
		}
		c[0].Text("SET", "b", "in slot 3300")
		c[0].Text("CONFIG", "SET", "rdb-key-save-delay", "2000000")
		allowed, limited := watchFrom(t, "redis://"+addr), watchFrom(t, "redis://limited:secret@"+addr)

		list, done, endField, perSecond := []string{"CLUSTER", "MIGRATION", "STATUS", "ALL"}, "completed", "end_time", 1e3
		if server == peer.Valkey {
			list, done, endField, perSecond = []string{"CLUSTER", "GETSLOTMIGRATIONS"}, "success", "last_update_time", 1
			c[0].Text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3309", "NODE", c[1].Text("CLUSTER", "MYID"))
		} else {
			c[1].Text("CLUSTER", "MIGRATION", "IMPORT", "3300", "3309")
		}
		c[0].Await("3310-8191", "CLUSTER", "NODES")
		times := map[string]float64{}
		testkit.Until(t, "the migration is "+done, func() (isDone bool) {
			fields := c[1].Value(list...).Elems[0].Elems
			for i := 0; i < len(fields); i += 2 {
				number, _ := fields[i+1].Int()
				times[fields[i].Text] = float64(number)
				isDone = isDone || fields[i+1].Text == done
			}
			return isDone
		})

		want := (times[endField] - times["create_time"]) / perSecond
		m := allowed()
		if m.Slots != 10 || m.Strategy != "atomic" || m.Observed.WhyLonger() != "" || math.Abs(m.Seconds-want) > m.Observed.ResolutionSeconds {
			t.Errorf("%d slots, %q, %g s, %+v; the servers say %g s", m.Slots, m.Strategy, m.Seconds, m.Observed, want)
		}
		if m := limited(); m.Strategy != "" || !strings.Contains(m.Observed.WhyLonger(), "NOPERM") {
			t.Errorf("a user who may not ask gets %q, %g s, %+v", m.Strategy, m.Seconds, m.Observed)
		}
	})
}

func TestRedis7IsNotAskedAgain(t *testing.T) {
	testkit.Long(t)
	c, addr := twoNodes(t, peer.Redis7)
	finish := watchFrom(t, "redis://"+addr)
	before := c[0].Text("INFO", "errorstats")
	id := c[1].Text("CLUSTER", "MYID")
	c[1].Text("CLUSTER", "SETSLOT", "0", "NODE", id)
	c[0].Text("CLUSTER", "SETSLOT", "0", "NODE", id)
	if m, after := finish(), c[0].Text("INFO", "errorstats"); m.Strategy != "key-by-key" || after != before {
		t.Errorf("the method is %q, and the errors went from %q to %q", m.Strategy, before, after)
	}
}
