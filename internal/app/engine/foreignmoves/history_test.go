package foreignmoves

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets/nodes"
)

// viewOf returns the view of the nodes a, b, c…, separated by "|". Each is a primary with
// its slots, "of x" or "failed". The empty text is a reading that has failed.
func viewOf(text string) *clusternodes.View {
	if text == "" {
		return nil
	}
	view := &clusternodes.View{}
	text, open := strings.CutSuffix(text, " open")
	if open {
		view.Open = map[slot.Slot]string{0: "b"}
	}
	for i, role := range strings.Split(text, "|") {
		node := slot.Node{ID: string(rune('a' + i)), Host: "h", Port: i + 1}
		if owned, err := slot.ParseRanges(role, slot.DefaultCount); err == nil {
			view.Primaries = append(view.Primaries, clusternodes.Primary{Node: node, Owned: owned})
		} else if primary, follows := strings.CutPrefix(role, "of "); follows {
			view.Replicas = append(view.Replicas, clusternodes.Replica{Node: node, Of: primary})
		} else {
			view.Failed = append(view.Failed, clusternodes.Primary{Node: node})
		}
	}
	return view
}

// observe reads a view each second, after 1,000 requests that took as many milliseconds as
// seconds have passed. "=" repeats a view. Slot 9 is the run's own.
func observe(views string, onlyKeyByKey bool) (events []results.Event, migrations []results.Migration) {
	for _, m := range migrationsIn(views, onlyKeyByKey) {
		event, migration := m.Record(time.Unix(1e9, 0), slices.Repeat([]int64{1}, 10))
		events = append(events, event)
		migrations = append(migrations, migration)
	}
	return events, migrations
}

func migrationsIn(views string, onlyKeyByKey bool) []*Migration {
	return historyOf(views, onlyKeyByKey).migrations
}

func historyOf(views string, onlyKeyByKey bool) *history {
	h := newHistory(onlyKeyByKey)
	h.own.set([]slot.Slot{9}, true)
	h.log.ask = func() ([]nodes.LoggedMigration, error) { return nil, nil }
	c := newCollector(2, h.own)
	origin := time.Unix(1e9, 0)
	var view *clusternodes.View
	for i, text := range strings.Split(views, "; ") {
		if text != "=" {
			view = viewOf(text)
		}
		c.Record(0, &request.Request{Outcome: request.Outcome{Done: int64(i) * 1e6}})
		c.RecordBatch(1, &request.Batch{Items: make([]request.Item, 999), Done: int64(i) * 1e6})
		h.add(origin.Add(time.Duration(i)*time.Second), view, c.take())
	}
	h.finish(false)
	return h
}

func TestSlotsLeftOpen(t *testing.T) {
	for views, want := range map[string]int{
		"0-4|5-8 open; =; =":                     1, // throughout
		"0-4|5-8; =; 0-4|5-8 open; =":            1,
		"0-4|5-8 open; =; 1-4|0,5-8":             0,
		"0-4|5-8; 0-4|5-8 open; 0-3|4-8 open; =": 0, // a migration that is known to go on
	} {
		if open := historyOf(views, true).leftOpen(); len(open) != want {
			t.Errorf("%s: slots %v are left open, want %d", views, open, want)
		}
	}
}

func TestHistory(t *testing.T) {
	for _, c := range []struct {
		name, views, want string
		onlyKeyByKey      bool
	}{
		{"key by key", "0-4|5-8; =; 0-4|5-8 open; 1-4|0,5-8; 3-4|0-2,5-8; =", "[[0 2]] 1.5+2.5", false},
		{"open from the start", "0-4|5-8 open; =; =; 1-4|0,5-8; =", "[[0 0]] 3+0 unseen", true},
		{"beside an abandoned slot", "0-4|5-8 open; =; =; 0-3|4-8 open; =", "[[4 4]] 2.5+0.5", true},
		{"atomic", "0-4|5-8; =; 0-2|3-8; =", "[[3 4]] 2+0 unseen", false},
		{"between two readings", "0-4|5-8; =; 0-2|3-8; =", "[[3 4]] 1.5+0.5", true},
		{"a short pause", "0-4|5-8; =; 0-3|4-8; =; =; 0-2|3-8; =; =; =", "[[3 4]] 1.5+3.5", true},
		{"the load ends in another pause", "0-4|5-8; =; 0-3|4-8; =; 0-2|3-8; =", "[[3 4]] 1.5+2.5 unfinished", true},
		{"quiet for longer than any pause", "0-4|5-8; =; 0-3|4-8; =; 0-2|3-8; =; =", "[[3 4]] 1.5+2.5", true},
		{"a long pause", "0-4|5-8; =; 0-3|4-8; =; =; =; 0-2|3-8; =", "[[4 4]] 1.5+0.5, [[3 3]] 5.5+0.5", true},
		{"a blocked node", "0-4|5-8; =; 0-3|4-8; ; ; ; ; 0-2|3-8; =", "[[3 4]] 1.5+5.5", true},
		{"longer than the run", "0-4|5-8; 0-3|4-8; 0-2|3-8", "[[3 4]] 1+1 unseen unfinished", true},
		{"a node is emptied", "0-4|5-8; =; of b|0-8; =", "[[0 4]] 1.5+0.5", true},
		{"a node is replaced atomically", "0-4|; =; of b|0-4; =", "[[0 4]] 2+0 unseen", false},
		{"a slot stays open", "0-4|5-8 open; =; =", "", true},
		{"the run's own", "0-4|5-9; =; 0-4,9|5-8; =", "", true},
		{"a failover and back", "0-4|of a; =; of b|0-4; 0-4|of a", "", false},
		{"a crash", "0-4|of a|5-8; failed|of a|5-8; failed|0-4|5-8", "", false},
		{"a replica that gossip calls a primary", "0-4|; =; of b|0-4", "", true},
		{"the same in a crash", "0-4|; =; failed|0-4", "", false},
		{"a failover amid moves", "0-4|of a|5-8; =; 0-3|of a|4-8; of b|0-2|3-8; =", "[[3 4]] 1.5+1.5", true},
	} {
		_, migrations := observe(c.views, c.onlyKeyByKey)
		var texts []string
		for _, m := range migrations {
			text := fmt.Sprintf("%v %g+%g", m.Observed.Ranges, m.AtSeconds, m.Seconds)
			if m.Observed.StartUnseen {
				text += " unseen"
			}
			if m.Observed.Unfinished {
				text += " unfinished"
			}
			texts = append(texts, text)
		}
		if got := strings.Join(texts, ", "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestOnlyCalmPeriodsAreOutside(t *testing.T) {
	for _, c := range []struct {
		name, views string
		want        int64
	}{
		{"longer than the run", "0-4|5-8; 0-3|4-8; 0-2|3-8", 0},
		{"open from the start", "0-4|5-8 open; =; =; =; =; 1-4|0,5-8", 0},
		{"a mover that pauses", "0-4|5-8; =; 0-3|4-8; =; 0-2|3-8; =; =", 0},
		{"ends in the run", "0-4|5-8; 0-3|4-8; =; =; =; =", 3000},
		{"begins in the run", "0-4|5-8; =; =; =; 0-3|4-8", 4000},
	} {
		all := migrationsIn(c.views, true)
		if timed, served := Outside(all).Count, Throughputs(all).Outside.Requests; timed != c.want || served != c.want {
			t.Errorf("%s: %d response times and %d requests outside, want %d", c.name, timed, served, c.want)
		}
	}
}

func TestFailedRequestsAreNoThroughput(t *testing.T) {
	all := migrationsIn("0-4|5-8; 0-3|4-8; =; =; =; =", true)
	want := *Throughputs(all)
	all[0].during.errors = 7
	all[0].after.errors = 30
	want.During.Requests -= 7
	want.Outside.Requests -= 30
	if got := *Throughputs(all); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestEachRequestIsInOneWindow(t *testing.T) {
	events, _ := observe("0-4|5-8; =; 0-3|4-8; =; =; 0-2|3-8; =; =; =; =", true)
	e := events[0]
	got := fmt.Sprint(e.Before.Requests, *e.Before.P99US, e.During.Requests, *e.During.P99US, e.After.Requests, *e.After.P99US)
	if want := "2000 1000 5000 6000 3000 9000"; got != want {
		t.Errorf("requests and p99 before, during and after: got %s, want %s", got, want)
	}
	if *e.PauseMillis != 6 || e.PauseResolution != 2 { // the source gets 500 requests a second
		t.Errorf("a pause of %g ms at a resolution of %g ms, want 6 and 2", *e.PauseMillis, e.PauseResolution)
	}
}

// Slot 0 moves after 4 s, and node c fails over after 11 s. From the move on, one request in each second is redirected.
func TestLaterRedirectsCountWithoutTheirTimes(t *testing.T) {
	h := newHistory(true)
	h.log.ask = func() ([]nodes.LoggedMigration, error) { return nil, nil }
	c := newCollector(1, h.own)
	views := map[int]string{0: "0-1|2|3|of c", 4: "1|0,2|3|of c", 11: "1|0,2|failed|3"}
	var view *clusternodes.View
	for i := range 13 {
		if views[i] != "" {
			view = viewOf(views[i])
		}
		if i >= 4 {
			c.Record(0, &request.Request{Outcome: request.Outcome{Done: 2e6, Moved: 1}})
		}
		h.add(time.Unix(1e9+int64(i), 0), view, c.take())
	}
	h.finish(false)
	event, m := h.migrations[0].Record(time.Unix(1e9, 0), nil)
	if outside := Outside(h.migrations).Count; m.Redirects.Moved != 6 || event.During.Samples != 2 || outside != 3 {
		t.Errorf("%+v and %d requests in the migration, and %d outside; want 6, 2 and 3", m.Redirects, event.During.Samples, outside)
	}
}
