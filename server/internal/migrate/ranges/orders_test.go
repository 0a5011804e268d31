package ranges

import (
	"fmt"
	"slices"
	"testing"
)

// These tests visit every state that a machine can reach by any order of events,
// with any of the limits expiring in between. The clock always reads testMillis;
// time passes by making the machine's timestamps older.

const testMillis = 1 << 40

// waits holds the spans of time that may pass between two events: each is just
// beyond one limit.
var waits = []int64{leaseMillis + 1, max(pauseMillis, grantMillis) + 1, stepMillis + 1, stallMillis + 1}

// older moves timestamps into the past, and then rounds their age down to one of
// waits, so that there are finitely many states.
func older(millis int64, stamps ...*int64) {
	for _, stamp := range stamps {
		if *stamp == 0 {
			continue
		}
		age := testMillis - *stamp + millis
		for _, wait := range waits {
			if wait <= age {
				*stamp = testMillis - wait
			}
		}
	}
}

// subject is a machine, with a record of what it has told its caller.
type subject[S any] interface {
	comparable
	// after returns the subject after an event, and what is wrong with its reaction.
	after(e Event) (next S, fault string)
	// later returns the subject after some time without events. The peer sends ACKs if alive.
	later(millis int64, alive bool) S
	// smooth returns the event that the caller or the peer owes the machine next.
	smooth() (Event, bool)
	common() progress
}

// explore checks every reachable state. Besides the checks of the subject itself:
// the migration succeeds if all that it waits for happens, and it is shown as
// ended after a limit if nothing happens, although its peer keeps sending ACKs.
func explore[S subject[S]](t *testing.T, start S) {
	paths := map[S]string{start: ""}
	states := map[State]bool{}
	for queue := []S{start}; len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		states[s.common().state] = true
		visit := func(next S, step string) {
			if _, seen := paths[next]; !seen {
				paths[next] = paths[s] + " " + step
				queue = append(queue, next)
			}
		}
		for e := Connected; e <= CancelOrdered; e++ {
			next, fault := s.after(e)
			was, is := s.common().state, next.common().state
			if is < was || was.Over() && is != was {
				fault = fmt.Sprintf("goes from %s back to %s", was, is)
			}
			if fault != "" {
				t.Fatalf("after%s, event %d %s", paths[s], e, fault)
			}
			visit(next, fmt.Sprintf("event %d (%s),", e, is))
		}
		for _, millis := range waits {
			visit(s.later(millis, true), fmt.Sprintf("%d ms,", millis))
			visit(s.later(millis, false), fmt.Sprintf("%d silent ms,", millis))
		}
		if idle, _ := s.later(slices.Max(waits), true).after(Ticked); !idle.common().shown().Over() {
			if idle, _ = idle.later(slices.Max(waits), true).after(Ticked); !idle.common().shown().Over() {
				t.Fatalf("after%s it stays %s for good", paths[s], idle.common().state)
			}
		}
		end := s
		for range CancelOrdered {
			if e, owed := end.smooth(); owed {
				end, _ = end.after(e)
			}
		}
		if !end.common().state.Over() {
			t.Fatalf("after%s it waits in %s for an event that will not come", paths[s], end.common().state)
		}
	}
	t.Logf("%d situations in %d states", len(paths), len(states))
	if !states[Succeeded] || !states[Failed] || !states[Cancelled] {
		t.Errorf("not every end was reached: %v", states)
	}
}

// told is a set of actions or of events.
type told uint32

func has[T ~uint8](set told, one T) bool { return set&(1<<one) != 0 }

// exporter is a source with the actions that it has ordered, and the events that
// have answered them.
type exporter struct {
	exporting
	orders, answers told
}

// exportSteps lists, in the order of a migration, each event with the action that
// causes it.
var exportSteps = []struct {
	after Action
	comes Event
}{
	{Nothing, Connected}, {Nothing, Authenticated}, {Introduce, Established}, {Copy, Copied}, {Copy, PauseAsked},
	{Drain, Drained}, {Hold, Held}, {TellPaused, TakeoverAsked}, {Grant, Taken},
}

func (x exporter) after(e Event) (exporter, string) {
	before := x
	action := x.step(e, "refused", testMillis)
	x.message = ""
	for i, step := range exportSteps { // an event that comes before its cause is a stray, and the real one still follows
		if step.comes == e && has(x.orders, step.after) && (i != 1 || has(x.answers, Connected)) {
			x.answers |= 1 << e
		}
	}
	x.orders |= 1 << action
	granted := has(before.orders, Grant)
	switch {
	case action != Nothing && has(before.orders, action):
		return x, fmt.Sprintf("orders action %d again", action)
	case action == TellPaused && (!has(before.orders, Hold) || e != Held):
		return x, "says that writes are held before they are"
	case action == Grant && !has(before.orders, TellPaused):
		return x, "grants the slots before the pause"
	case granted && action == Release && e != Taken && e != Disowned:
		return x, "lets writes go on while the target may own the slots"
	case x.state == Succeeded && !granted:
		return x, "succeeds without a grant"
	case x.state.Over() != (has(x.orders, Release) || has(x.orders, Reclaim)):
		return x, "does not end when it lets writes go on"
	}
	return x, ""
}

func (x exporter) later(millis int64, alive bool) exporter {
	older(millis, &x.heardMillis, &x.advancedMillis, &x.sinceMillis)
	if alive {
		x.heardMillis = testMillis
	}
	return x
}

func (x exporter) smooth() (Event, bool) {
	for _, step := range exportSteps {
		if has(x.orders, step.after) && !has(x.answers, step.comes) {
			return step.comes, true
		}
	}
	return 0, false
}

func (x exporter) common() progress { return x.progress }

func TestExportingInEveryOrder(t *testing.T) {
	start := progress{state: Connecting, heardMillis: testMillis, advancedMillis: testMillis}
	explore(t, exporter{exporting: exporting{progress: start}, orders: 1 << Nothing})
}

// importer is a target with the actions that it has ordered.
type importer struct {
	importing
	orders told
}

func (m importer) after(e Event) (importer, string) {
	before := m
	action := m.step(e, "refused", testMillis)
	m.message = ""
	m.orders |= 1 << action
	taking := has(before.orders, TakeOver)
	switch {
	case action != Nothing && has(before.orders, action):
		return m, fmt.Sprintf("orders action %d again", action)
	case action == TakeOver && (e != GrantReceived || !has(before.orders, AskTakeover) || has(before.orders, CleanUp)):
		return m, "takes the slots without a grant"
	case action == TakeOver && testMillis-before.requestedMillis > leaseMillis:
		return m, "takes the slots after its lease"
	case action == CleanUp && taking && e != Refused:
		return m, "deletes the keys of slots that it may own"
	case m.state == Succeeded && !taking:
		return m, "succeeds without the slots"
	case m.state.Over() && m.state != Succeeded && !has(before.orders, CleanUp):
		return m, "ends without deleting the keys"
	}
	return m, ""
}

func (m importer) later(millis int64, alive bool) importer {
	older(millis, &m.heardMillis, &m.advancedMillis, &m.requestedMillis)
	if alive {
		m.heardMillis = testMillis
	}
	return m
}

func (m importer) smooth() (Event, bool) {
	switch {
	case has(m.orders, CleanUp):
		return CleanedUp, true
	case has(m.orders, TakeOver):
		return TookOver, true
	case has(m.orders, AskTakeover):
		return GrantReceived, true
	case has(m.orders, AskPause):
		return PauseReceived, true
	case m.state == WaitingForAck:
		return Acknowledged, true
	}
	return CopyReceived, true
}

func (m importer) common() progress { return m.progress }

func TestImportingInEveryOrder(t *testing.T) {
	start := progress{state: WaitingForAck, heardMillis: testMillis, advancedMillis: testMillis}
	explore(t, importer{importing: importing{progress: start}, orders: 1 << Nothing})
}

// TestLongCopyGoesOn checks that a copy has no limit while keys keep moving.
func TestLongCopyGoesOn(t *testing.T) {
	x := exporting{progress: progress{state: Copying, advancedMillis: 1}}
	m := importing{progress: progress{state: Receiving, advancedMillis: 1}}
	for now := int64(1); now < 100*stallMillis; now += stallMillis {
		x.heardMillis = now
		m.heardMillis = now
		for _, e := range []Event{Ticked, Advanced} {
			x.step(e, "", now)
			m.step(e, "", now)
		}
	}
	if x.state != Copying || m.state != Receiving {
		t.Errorf("the source is in %s, the target in %s", x.state, m.state)
	}
}
