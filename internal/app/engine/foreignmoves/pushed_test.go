package foreignmoves

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets/dragonfly"
	"slotbench/targets/nodes"
	"slotbench/targets/nodes/scripted"
	"slotbench/targets/redis"
)

// observePushed follows a migration of slot 0 for 20 s. Its times are seconds since the measurement began.
func observePushed(began, finished, closed float64, own slot.Slot, refusal error) (text string) {
	origin := time.Unix(1e9, 0)
	h := newHistory(false)
	h.own.set([]slot.Slot{own}, true)
	h.log.ask = func() ([]nodes.LoggedMigration, error) { return nil, nil }
	c := newCollector(1, h.own)
	for i := range 201 {
		now, seconds := origin.Add(time.Duration(i)*busyInterval), float64(i)/10
		c.RecordBatch(0, &request.Batch{Items: make([]request.Item, 10), Done: 1e6})
		if i%5 != 0 && h.current == nil {
			h.trail.add(now, c.take())
			continue
		}
		l, state, view := listing{at: now, err: refusal}, "SYNC", "0-1|2"
		if seconds >= finished {
			state = inspect.Finished
		}
		if seconds >= closed {
			view = "1|0,2"
		} else if seconds >= began && refusal == nil {
			l.add(inspect.Migration{Peer: "b", State: state, Ranges: []slot.Range{{}}}, "a", h.own)
			l.add(inspect.Migration{Incoming: true, Peer: "a", State: state, Ranges: []slot.Range{{}}}, "b", h.own)
		}
		h.takeListing(l)
		h.add(now, viewOf(view), c.take())
	}
	h.finish(false)
	for _, m := range h.migrations {
		event, out := m.Record(origin, nil)
		text += fmt.Sprintf("%d/%d %.2f+%.2f, p99 of %.1f+%.1f", out.Slots, out.Asked, out.AtSeconds, out.Seconds, event.During.AtSeconds, event.During.Seconds)
		if out.Observed.WhyLonger() != "" {
			text += ", a bound" + out.Observed.LogError
		}
	}
	if len(h.leftOpen()) > 0 {
		text += "left open"
	}
	return text
}

func TestPushedMigrationsAreTimedByTheListings(t *testing.T) {
	for name, c := range map[string]struct{ got, want string }{
		"closed at once":       {observePushed(4.25, 9.25, 9.26, 9, nil), "1/1 4.25+5.05, p99 of 4.0+5.4"},
		"closed late":          {observePushed(4.25, 9.25, 15, 9, nil), "1/1 4.25+5.05, p99 of 4.0+5.4"},
		"never closed":         {observePushed(4.25, 9.25, 99, 9, nil), "left open"},
		"between two listings": {observePushed(4.1, 4.2, 4.3, 9, nil), "1/1 4.25+0.25, p99 of 4.0+0.6"},
		"begun before":         {observePushed(-5, 9.25, 9.5, 9, nil), "1/1 0.00+9.30, p99 of 0.0+9.4, a bound"},
		"finished before":      {observePushed(-5, -1, 9.25, 9, nil), "1/1 9.50+0.00, p99 of 9.0+0.6, a bound"},
		"still copying":        {observePushed(4.25, 99, 99, 9, nil), "0/1 4.25+15.75, p99 of 4.0+16.0, a bound"},
		"the run's own":        {observePushed(4.25, 9.25, 9.5, 0, nil), ""},
		"not told":             {observePushed(4.25, 9.25, 9.26, 9, errors.New(": no")), "1/1 9.50+0.00, p99 of 9.0+0.6, a bound: no"},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %q, want %q", name, c.got, c.want)
		}
	}
}

func TestWatchAsksDragonflyForItsMigrations(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, d := t.Context(), scripted.StartDragonfly(t, 2, 0)
	d.States = []string{"SYNC"}
	n, err := redis.Connect(ctx, "redis://"+d.Nodes[0].Addr(), redis.AttachOptions{})
	check(err)
	var target targetstate.Target
	target.Cluster, err = dragonfly.Over(ctx, n, 0)
	check(err)
	t.Cleanup(func() { _ = target.Cluster.Close(context.Background()) })
	target.About, err = target.Cluster.Describe(ctx)
	check(err)
	target.Topology, err = target.Cluster.Topology(ctx)
	check(err)
	order := nodes.DflyMigration{To: 1, Ranges: []slot.Range{{Last: 9}}, Port: d.Nodes[1].Port}
	config, err := nodes.DflyConfig{Topology: target.Topology, Migrations: []nodes.DflyMigration{order}}.JSON(slot.DefaultCount)
	check(err)
	for _, node := range []int{1, 0} {
		_, err := target.Cluster.Command(ctx, node, "DFLYCLUSTER", "CONFIG", config)
		check(err)
	}
	w := NewWatch(target, 1)
	w.history.log.ask = func() ([]nodes.LoggedMigration, error) { return nil, nil }
	testkit.Until(t, "the migration is seen", func() bool { w.read(ctx); return len(w.history.listed.copying) > 0 && w.history.last != nil })
	w.history.finish(false)
	if _, m := w.Migrations()[0].Record(w.history.firstView, nil); m.Asked != 10 || m.Strategy != "pushed" || !m.Observed.Unfinished {
		t.Errorf("%d slots, %q, %+v", m.Asked, m.Strategy, m.Observed)
	}
}
