package engine

import (
	"context"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets"
)

// replaced is an attached fake.Cluster in which node 1 dies unexpectedly and
// node 0 takes over its slots. All durations are measured from the death of
// node 1.
type replaced struct {
	*fake.Cluster
	dies                                            time.Time
	suspected, agreed, election, successor, returns time.Duration
	asked                                           []time.Duration // the times at which Observe was called
}

func (r *replaced) since() time.Duration { return time.Since(r.dies) }

// Observe returns what the other nodes report about the dead node.
func (r *replaced) Observe(context.Context, int, slot.Slot) (targets.Sighting, error) {
	r.Lock()
	defer r.Unlock()
	at := r.since()
	r.asked = append(r.asked, at)
	seen := targets.Sighting{Suspected: at >= r.suspected, Agreed: at >= r.agreed, Epoch: 5}
	if at >= r.election {
		seen.Epoch = 6
	}
	if at >= r.successor {
		seen.Successor = r.Owners.Nodes[0].Addr()
	}
	return seen, nil
}

// Command returns the node's role, once the node is back.
func (r *replaced) Command(ctx context.Context, node int, args ...string) (string, error) {
	if _, err := r.Cluster.Command(ctx, node, args...); err != nil || args[0] != "INFO" {
		return "", err
	}
	return "role:slave", nil
}

// die stops node 1. Node 0 takes over the preloaded keys of node 1, but not
// later writes.
func (r *replaced) die() {
	time.Sleep(time.Until(r.dies))
	r.Lock()
	held := maps.Clone(r.Data[1])
	r.Dead[1] = true
	r.Unlock()
	time.Sleep(r.successor)
	r.Lock()
	for key, value := range held { // preloaded keys survive, later writes are lost
		if _, _, stamped := request.ReadStamp([]byte(value), []byte(key)); !stamped {
			r.Data[0][key] = value
		}
	}
	for s := range slot.DefaultCount {
		if r.Owners.Owner(slot.Slot(s)) == 1 {
			r.Owners.SetOwner(slot.Slot(s), 0)
		}
	}
	r.Unlock()
	time.Sleep(r.returns - r.successor)
	r.Lock()
	delete(r.Dead, 1)
	r.Unlock()
}

// TestFailoverAsClientsSawIt checks the record of an unplanned failover on
// another machine. The record must hold the times at which clients and the
// remaining nodes noticed it.
func TestFailoverAsClientsSawIt(t *testing.T) {
	testkit.LongButRaced(t)
	synctest.Test(t, func(t *testing.T) {
		c := &replaced{
			Cluster: fake.NewCluster(3, false), suspected: 600 * time.Millisecond, agreed: 700 * time.Millisecond,
			election: 900 * time.Millisecond, successor: time.Second, returns: 2500 * time.Millisecond,
		}
		c.FailsOver = true
		plan, driver := fakePlan(t, c.Cluster)
		plan.Cluster = c
		plan.Rate, plan.Migrate, plan.Warmup, plan.Duration = 2000, 0, 0, 5*time.Second
		driver.Begins = func(load request.Load) {
			if load.Nanos == int64(plan.Duration) {
				c.dies = time.Now().Add(time.Second)
				go c.die()
			}
		}
		rec := mustRun(t, t.Context(), plan)
		if rec.Partial != "" || len(rec.Events) != 1 {
			t.Fatalf("partial %q, events %+v", rec.Partial, rec.Events)
		}
		e := rec.Events[0]
		o := e.Outage
		if o == nil || e.FirstFailed == nil || e.Unavailable == nil || o.LostWrites == nil {
			t.Fatalf("%+v, %+v", e, o)
		}
		near := func(what string, got *float64, want float64) {
			if got == nil || *got < want-0.03 || *got > want+0.03 {
				t.Errorf("%s at %v, want %g", what, got, want)
			}
		}
		near("first failure", e.FirstFailed, 1)
		near("last failure", e.LastFailed, 2)
		near("unavailable", e.Unavailable, 1)
		near("suspected", o.Suspected, 1.6)
		near("agreed", o.Agreed, 1.7)
		near("election", o.Election, 1.9)
		near("promoted", o.Promoted, 2)
		near("served", o.Served, 2)
		near("begin", &e.AtSeconds, 1)
		near("length", &e.Seconds, 1)
		if e.Successor != "127.0.0.1:7000" || o.ReturnedAs == "" || o.Returned == nil || *o.Returned < 3.5 || *o.Returned > 4.1 || *o.LostWrites == 0 || *o.LostWrites != rec.Integrity.LostToEvents {
			t.Errorf("successor %q, back at %v as %q, %d lost", e.Successor, o.Returned, o.ReturnedAs, *o.LostWrites)
		}
		if e.Before.Errors != 0 || e.After.Errors != 0 || e.During.Errors != rec.Totals.Errors || o.Requests != rec.Totals.Errors || o.Unanswered != o.Requests {
			t.Errorf("errors before %d, during %d, after %d, of %+v", e.Before.Errors, e.During.Errors, e.After.Errors, o)
		}
		if last := c.asked[len(c.asked)-1]; last > c.successor+2*surveyStep || len(c.asked) > int(c.successor/surveyStep) {
			t.Errorf("surviving nodes were polled %d times, most recently %s after the node died; want polling to stop at the takeover", len(c.asked), last)
		}
		if rec.Verdict.Status != results.Valid || !slices.Contains(rec.Verdict.Codes, "event_errors") {
			t.Errorf("%+v", rec.Verdict)
		}
	})
}

// surveyStep is how often the run asks the other servers about a node that is down.
const surveyStep = 25 * time.Millisecond
