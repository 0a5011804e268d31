package foreignmoves

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// planted is an atomic migration of one slot from a to b, in seconds since the measurement began.
type planted struct {
	slot         slot.Slot
	began, ended float64
	cancelled    bool
}

// observeAtomic follows planted migrations for 20 s, with 1,000 requests in each 100 ms. The nodes
// list times in whole units. Slot 9 is the run's own.
func observeAtomic(all []planted, unit time.Duration, refusal error) string {
	origin := time.Unix(1e9, 0)
	at := func(seconds float64) time.Time { return origin.Add(time.Duration(seconds * float64(time.Second))) }
	moment := func(seconds float64) nodes.Moment {
		return nodes.Moment{Earliest: at(seconds).Truncate(unit), Latest: at(seconds).Truncate(unit).Add(unit)}
	}
	now := origin
	h := newHistory(false)
	h.own.set([]slot.Slot{9}, true)
	h.log.ask = func() (log []nodes.LoggedMigration, err error) {
		for i, p := range all {
			task := nodes.LoggedMigration{Began: moment(p.began)}
			task.Transit = nodes.Transit{Slots: slot.Ranges([]slot.Slot{p.slot}), From: "a", To: "b", Task: fmt.Sprint(i)}
			if !at(p.ended).After(now) {
				task.Ended = moment(p.ended)
				task.Moved = !p.cancelled
			}
			if !at(p.began).After(now) && refusal == nil {
				log = append(log, task)
			}
		}
		return log, refusal
	}
	view := func() *clusternodes.View {
		var owned [2][]slot.Slot
		for s := range slot.Slot(11) {
			owner := 0
			if s == 10 || slices.ContainsFunc(all, func(p planted) bool { return p.slot == s && !p.cancelled && p.ended > 0 && !at(p.ended).After(now) }) {
				owner = 1
			}
			owned[owner] = append(owned[owner], s)
		}
		return viewOf(slot.Text(slot.Ranges(owned[0])) + "|" + slot.Text(slot.Ranges(owned[1])))
	}
	c := newCollector(1, h.own)
	for i := range 201 {
		now = origin.Add(time.Duration(i) * busyInterval)
		c.RecordBatch(0, &request.Batch{Items: make([]request.Item, 1000), Done: 1e6})
		if i%5 == 0 || h.current != nil {
			h.add(now, view(), c.take())
		} else {
			h.trail.add(now, c.take())
		}
	}
	h.finish(true)
	var texts []string
	for _, m := range h.migrations {
		event, out := m.Record(origin, nil)
		text := fmt.Sprintf("%d/%d %s %.2f+%.2f", out.Slots, out.Asked, out.Strategy, out.AtSeconds, out.Seconds)
		if out.Observed.WhyLonger() == "" {
			text += fmt.Sprintf(" ±%.2f", out.Observed.ResolutionSeconds)
		}
		texts = append(texts, text+fmt.Sprintf(" p99 of %.1f+%.1f%s", event.During.AtSeconds, event.During.Seconds, out.Observed.LogError))
	}
	if n := h.log.abortedSince(origin); n > 0 {
		texts = append(texts, fmt.Sprint(n, " aborted"))
	}
	return strings.Join(texts, ", ")
}

func TestAtomicMigrationsAreTimedByTheNodes(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name    string
		all     []planted
		unit    time.Duration
		refusal error
		want    string
	}{
		{"one", []planted{{0, 2.25, 8.25, false}}, ms, nil, "1/1 atomic 2.25+6.00 ±0.00 p99 of 2.2+6.2"},
		{"whole seconds", []planted{{0, 2.25, 8.25, false}}, time.Second, nil, "1/1 atomic 2.50+5.75 ±0.75 p99 of 2.0+6.6"},
		{"within a second", []planted{{0, 2.25, 2.35, false}}, time.Second, nil, "1/1 atomic 2.12+0.25 ±0.25 p99 of 2.0+0.6"},
		{"after a short pause", []planted{{0, 2.25, 3.25, false}, {1, 5.25, 12.25, false}}, ms, nil, "2/2 atomic 2.25+10.00 ±0.00 p99 of 2.2+10.2"},
		{"after a long pause", []planted{{0, 2.25, 3.25, false}, {1, 9.25, 12.25, false}}, ms, nil,
			"1/1 atomic 2.25+1.00 ±0.00 p99 of 2.2+1.2, 1/1 atomic 9.25+3.00 ±0.00 p99 of 9.2+3.2"},
		{"overlapping", []planted{{0, 1.25, 14.25, false}, {1, 3.25, 4.25, false}}, ms, nil, "2/2 atomic 1.25+13.00 ±0.00 p99 of 1.2+13.2"},
		{"an old one of the same slot", []planted{{0, -60, -50, false}, {0, 2.25, 3.25, false}}, ms, nil, "1/1 atomic 2.25+1.00 ±0.00 p99 of 2.2+1.2"},
		{"only old ones", []planted{{0, -60, -50, false}, {1, -9, -8, true}}, ms, nil, ""},
		{"cancelled", []planted{{0, 2.25, 8.25, true}}, ms, nil, "1 aborted"},
		{"beside a cancelled one", []planted{{0, 1.25, 14.25, true}, {1, 3.25, 4.25, false}}, ms, nil, "1/1 atomic 3.25+1.00 ±0.00 p99 of 3.2+1.2, 1 aborted"},
		{"begun before", []planted{{0, -5, 3.25, false}}, ms, nil, "1/1 atomic 0.00+3.25 p99 of 0.0+3.4"},
		{"still going", []planted{{0, 12.25, 99, false}}, ms, nil, "0/1 atomic 12.25+7.75 p99 of 12.2+7.8"},
		{"just in time", []planted{{0, 12.25, 19.75, false}}, ms, nil, "1/1 atomic 12.25+7.50 ±0.00 p99 of 12.2+7.7"},
		{"a series that may go on", []planted{{0, 16.25, 17.25, false}, {1, 17.35, 18.25, false}}, ms, nil, "2/2 atomic 16.25+2.00 p99 of 16.2+2.2"},
		{"a series that is over", []planted{{0, 14.25, 15.25, false}, {1, 15.35, 16.25, false}}, ms, nil, "2/2 atomic 14.25+2.00 ±0.00 p99 of 14.2+2.2"},
		{"the run's own", []planted{{9, 2.25, 8.25, false}, {9, 12, 99, false}}, ms, nil, ""},
		{"not told", []planted{{0, 2.25, 8.25, false}}, ms, errors.New(": no"), "1/1  8.50+0.00 p99 of 8.0+0.6: no"},
	} {
		if got := observeAtomic(c.all, c.unit, c.refusal); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestALongTrailKeepsEveryRequest(t *testing.T) {
	tr, requests := trail{scratch: newPeriod()}, newPeriod()
	const n = 5 * maxSlices
	for i := range n {
		requests.requests = 1
		requests.time(1e6, 1)
		tr.add(time.Unix(1e9, 0).Add(time.Duration(i)*busyInterval), requests)
	}
	for _, s := range tr.slices {
		if length := s.until.Sub(s.from); length > max(busyInterval, tr.until.Sub(s.from)/50) {
			t.Fatalf("a slice of %s at the age of %s", length, tr.until.Sub(s.from))
		}
	}
	kept := len(tr.slices)
	tr.settle(requests, func(slice) bool { return true })
	if kept != maxSlices || requests.requests != n || requests.response.TotalCount() != n {
		t.Errorf("%d slices with %d requests and %d times", kept, requests.requests, requests.response.TotalCount())
	}
}
