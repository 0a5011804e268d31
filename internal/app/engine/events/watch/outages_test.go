package watch_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/events/account"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/targets"
)

var evenTopology = watch.EvenTopology

// watched is a watch with its nodes. Its tests go on into the account, so they stand outside the package.
type watched struct {
	*watch.Watch
	nodes  *watch.Nodes
	origin time.Time
}

// measuring returns a watch in the middle of a measurement of ten seconds on three
// nodes, and its record. The driver's clock began at rec.Measured.
func measuring() (r *watched, rec *results.Record) {
	target := targetstate.Target{Topology: evenTopology(3)}
	recorder := results.NewRecorder(results.RecorderOptions{Workers: 1, Ops: []string{"GET"}, Nodes: 3})
	r = &watched{nodes: watch.NewNodes(target, nil), origin: time.Now()}
	r.Watch = watch.New(r.nodes, watch.Options{Recorder: recorder, Workers: 1})
	r.Clock.Begin(r.origin)
	r.BeginByHand()
	return r, &results.Record{Measured: r.origin, Nodes: metrics.WithJoined(nil, target.Topology)}
}

func (r *watched) history() *account.History {
	return &account.History{Target: r.nodes.Target, Outages: r.nodes.AllOutages(), Slots: r.nodes.Slots, Downs: r.nodes.Downs()}
}

func (r *watched) settle(m *metrics.Measurement, addrs []string, driverFailed bool) (account.Outcomes, notice.List) {
	facts := &account.Facts{History: *r.history(), Measurement: m, Addrs: addrs, Origin: r.origin, DriverFailed: driverFailed}
	if r.Witness != nil {
		facts.Clients = r.Witness.Parts(m.Tally.End)
	}
	return account.Settle(facts)
}

func addrsOf(rec *results.Record) []string {
	return lists.Map(rec.Nodes, func(n results.Node) string { return n.Addr })
}

// measured returns the measurement of a watch from measuring.
func measured(r *watched) *metrics.Measurement {
	tally := request.Tally{End: int64(10 * time.Second)}
	return &metrics.Measurement{Tally: tally, Result: r.Recorder().Result(tally, 100)}
}

func TestOutageIsAnEvent(t *testing.T) {
	r, rec := measuring()
	n, base := r.nodes, rec.Measured
	send := func(from, to int64, status request.Status) {
		for at := from; at < to; at += 10 {
			nanos := at * int64(time.Millisecond)
			r.Recorder().Record(0, &request.Request{Due: nanos, Outcome: request.Outcome{
				Written: nanos, Done: nanos + 1000, Status: status, Err: targets.ClassRefused,
			}})
		}
	}
	send(0, 2000, request.OK)
	n.NodeAway(1, base.Add(2*time.Second), true)
	send(2000, 5000, request.Failed)
	n.NodeBack(1, base.Add(5*time.Second))
	send(5000+watch.ErrorTail.Milliseconds(), 10000, request.OK)
	r.EndLoad()
	n.NodeAway(2, base.Add(11*time.Second), true)
	m := measured(r)
	rec.Totals = m.Result.Totals
	outcomes, notices := r.settle(m, addrsOf(rec), false)
	rec.Events = outcomes.Events
	rec.Notify(append(notices, r.history().OutageWarnings(base, base.Add(12*time.Second))...)...)

	if len(rec.Events) != 1 {
		t.Fatalf("got %d events; want only the outage during the measurement: %+v", len(rec.Events), rec.Events)
	}
	event := rec.Events[0]
	if event.AtSeconds != 2 || event.Seconds != 3 || event.Target != n.Target.Topology.Nodes[1].Addr() || event.ToBeExpected {
		t.Errorf("%+v", event)
	}
	if event.During == nil || event.During.Errors != 300 || event.After == nil || event.After.Errors != 0 {
		t.Errorf("during %+v, after %+v", event.During, event.After)
	}
	if got := rec.Notices.Of(notice.Kind{Code: "node_outage"}); len(got) != 2 || got[0].Subject != "during" || got[1].Subject != "after" || !strings.Contains(got[0].Text, "3 s") {
		t.Errorf("%+v, want an outage of 3 s in the measurement, and one after it", rec.Notices)
	}
	if v := assess.Run(rec).Verdict; v.Status != results.Errors || !slices.ContainsFunc(v.Reasons, func(text string) bool {
		return strings.Contains(text, "300 of ") && strings.Contains(text, "although no event stopped it")
	}) {
		t.Errorf("%+v", v)
	}
	if n.IsDown(1) || !n.HasBeenDown(1) || !n.IsDown(2) {
		t.Error("wrong node states; want node 1 up again after an outage and node 2 down")
	}
}

// TestFaultyDriverIsNoOutage makes requests fail because of the driver, while
// the process of another node really ends. Only the latter is an outage.
func TestFaultyDriverIsNoOutage(t *testing.T) {
	r, rec := measuring()
	n, base := r.nodes, rec.Measured
	n.NodeAway(1, base.Add(2*time.Second), false)
	n.NodeAway(2, base.Add(3*time.Second), true)
	r.EndLoad()
	got, _ := r.settle(measured(r), addrsOf(rec), true)
	if len(got.Events) != 1 || got.Events[0].Target != n.Target.Topology.Nodes[2].Addr() {
		t.Errorf("%+v", got.Events)
	}
}

// owned is a cluster that only says who owns its slots.
type owned struct {
	targets.Cluster
	topology *slot.Topology
}

func (c owned) Topology(context.Context) (*slot.Topology, error) { return c.topology, nil }

func TestServedByOthers(t *testing.T) {
	cluster := owned{topology: evenTopology(3)}
	n := watch.NewNodes(targetstate.Target{Cluster: cluster, Topology: evenTopology(3)}, nil)
	if n.ServedByOthers(t.Context(), 0) {
		t.Error("servedByOthers = true although node 0 still owns its slots")
	}
	for s := range int(n.Target.Topology.Count()) {
		if n.Target.Topology.Owner(slot.Slot(s)) == 0 {
			cluster.topology.SetOwner(slot.Slot(s), 1)
		}
	}
	if !n.ServedByOthers(t.Context(), 0) {
		t.Error("servedByOthers = false although node 1 has taken over node 0's slots")
	}
}

// TestWindowBeginsWithTheOutage ends a server at 2 s. The driver reports the requests
// that wait for a connection a second later, and perhaps a lost one at once.
func TestWindowBeginsWithTheOutage(t *testing.T) {
	const ms = int64(time.Millisecond)
	for _, lostAtOnce := range []bool{false, true} {
		r, _ := measuring()
		r.AddWitness()
		for at := int64(0); at < 5000; at += 10 {
			q := request.Request{Due: at * ms}
			q.Done = q.Due + 1000
			if at >= 2000 {
				q.Status = request.Failed
				q.Err = targets.ClassRefused
				q.Node = -1
			}
			if at > 2000 || at == 2000 && !lostAtOnce {
				q.Done = max(q.Done, 3000*ms)
			}
			r.Witness.Record(0, &q)
			r.Recorder().Record(0, &q)
		}
		w := measured(r).Result.Windows[r.AlarmWindow()]
		if w.Before.OpsPerSec < 99 || w.Before.Errors != 0 || w.During.Errors != 300 {
			t.Errorf("lost at once: %t; before %+v, during %+v; want 100 ops/s, and then all errors", lostAtOnce, w.Before, w.During)
		}
	}
}

func TestNoNodeIsSingledOutIfAllFallSilent(t *testing.T) {
	const ms = int64(time.Millisecond)
	for name, c := range map[string]struct {
		failing int // nodes
		survey  watch.Survey
		want    string
	}{
		"the link drops":         {3, watch.Survey{Unanswered: true}, "every node"},
		"one node fails":         {1, watch.Survey{Unanswered: true}, "127.0.0.1:7000"},
		"the others answer":      {3, watch.Survey{}, "127.0.0.1:7000"},
		"the others suspect one": {3, watch.Survey{Unanswered: true, Suspected: time.Now()}, "127.0.0.1:7000"},
	} {
		r, rec := measuring()
		r.AddWitness()
		for i := range 1000 {
			q := request.Request{Due: int64(i+1) * 10 * ms, Slot: slot.Slot(i % 3 * 6000)}
			q.Written = q.Due
			q.Done = q.Due + 1000
			if i >= 200 && i%3 < c.failing {
				q.Status = request.TimedOut
			}
			r.Witness.Record(0, &q)
		}
		r.nodes.NodeAway(0, rec.Measured.Add(2*time.Second), false)
		r.nodes.AllOutages()[0].Survey = c.survey
		got, _ := r.settle(measured(r), addrsOf(rec), false)
		warning := r.history().OutageWarnings(rec.Measured, rec.Measured)[0].Text
		if got.Events[0].Target != c.want || strings.Contains(warning, ":7000") != strings.Contains(c.want, ":7000") {
			t.Errorf("%s: got %q and %q, want %s", name, got.Events[0].Target, warning, c.want)
		}
	}
}

// firstAnswers is a cluster in which only node 0 answers.
type firstAnswers struct{ targets.Cluster }

func (firstAnswers) Command(_ context.Context, node int, _ ...string) (string, error) {
	if node > 0 {
		return "", context.DeadlineExceeded
	}
	return "PONG", nil
}

func TestANodeMayReturnAfterTheLoad(t *testing.T) {
	r, rec := measuring()
	n := r.nodes
	n.Target.Cluster = firstAnswers{}
	n.NodeAway(0, rec.Measured, false)
	n.NodeAway(1, rec.Measured, false)
	r.EndLoad()
	n.AskAgain(t.Context())
	got := r.history().OutageWarnings(rec.Measured, rec.Measured).Texts()
	if n.IsDown(0) || !n.IsDown(1) || !strings.Contains(got[0], "answered again") || !strings.Contains(got[1], "not back") {
		t.Errorf("got %q, want only node 0 back", got)
	}
}

// TestAFormerPrimaryMayEnd fails node 0 over, and then ends its process.
func TestAFormerPrimaryMayEnd(t *testing.T) {
	for _, failedBack := range []bool{false, true} {
		r, rec := measuring()
		n := r.nodes
		now := evenTopology(3)
		want := 2
		if !failedBack {
			now.SetRange(now.Owned(0)[0], 1)
			want = 1
		}
		n.Target.Cluster = owned{topology: now}
		r.NodeReplaced(0, rec.Measured)
		n.AllOutages()[0].Survey.Successor = "127.0.0.1:7001"
		n.NodeBack(0, rec.Measured.Add(time.Second))
		n.AbsenceHooks(t.Context()).Ended(0, rec.Measured.Add(3*time.Second))
		if len(n.AllOutages()) != want || !n.IsDown(0) {
			t.Errorf("failed back: %t; %d outages, want %d; the node is down: %t", failedBack, len(n.AllOutages()), want, n.IsDown(0))
		}
	}
}

// One of several nodes ends at 2 s. A second later, the driver reports the requests that have
// waited for a connection, the newest first.
func TestWindowHoldsFailuresThatAreReportedLate(t *testing.T) {
	const ms = int64(time.Millisecond)
	r, _ := measuring()
	r.AddWitness()
	for at := int64(2990); at >= 2000; at -= 10 {
		q := request.Request{Due: at * ms}
		q.Outcome = request.Outcome{Done: 3000 * ms, Status: request.Failed, Err: targets.ClassRefused, Node: -1}
		r.Witness.Record(0, &q)
		r.Recorder().Record(0, &q)
	}
	if w := measured(r).Result.Windows[r.AlarmWindow()]; w.During.Errors != 100 {
		t.Errorf("%d requests failed before the outage, and %d in it; want all 100 in it", w.Before.Errors, w.During.Errors)
	}
}
