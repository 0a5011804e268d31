package watch

import (
	"context"
	"strings"
	"time"

	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// The intervals and timeouts for observing a node that is down. First the run
// asks some of the other servers what they see, until one of them owns the
// node's slots. Then it only asks the node itself whether it answers again.
const (
	surveyEvery = 25 * time.Millisecond
	surveyLimit = time.Minute // after this time, the other servers are asked only every returnEvery
	returnEvery = 500 * time.Millisecond
	askLimit    = 500 * time.Millisecond // time limit for one answer
	// settledAfter is how long a node's role may still change after its
	// return. A node returns in its old role, and the other nodes correct
	// that later.
	settledAfter = 5 * time.Second
)

// Survey holds the times at which the other servers first reported each stage
// of a node's outage: suspected, agreed to be down, election of a successor,
// successor promoted.
type Survey struct {
	Suspected, Agreed, Election, Promoted, Returned time.Time

	NameChanged           time.Time // when the target's name got the successor's address
	Healed                time.Time // end of a partition; before that, the node counts as down even if it answers
	Successor, ReturnedAs string
	epoch                 int64         // the cluster's epoch in the first answer
	asked                 time.Time     // time of the latest answer
	Margin                time.Duration // maximum error in the stages' timestamps
	Unanswered            bool          // no other server answered the first question
	AgreedEarlier         bool          // the first answer already showed the node as failed
}

// take records the stages that an answer shows for the first time. They were
// reached at some time between the previous answer and this one, so it records
// the midpoint.
func (v *Survey) take(seen targets.Sighting, now time.Time) {
	at := now
	if v.asked.IsZero() {
		v.epoch = seen.Epoch
		v.AgreedEarlier = seen.Agreed
	} else {
		at = v.asked.Add(now.Sub(v.asked) / 2)
	}
	for _, stage := range []struct {
		shown bool
		since *time.Time
	}{
		{seen.Suspected, &v.Suspected},
		{seen.Agreed, &v.Agreed},
		{seen.Electing || seen.Epoch > v.epoch, &v.Election},
		{seen.Successor != "", &v.Promoted},
	} {
		if stage.shown && stage.since.IsZero() {
			*stage.since = at
			v.Margin = max(v.Margin, now.Sub(at))
		}
	}
	v.asked = now
	if v.Successor == "" {
		v.Successor = seen.Successor
	}
}

// takeAgreement corrects the time of an agreement that came before the first answer.
func (v *Survey) takeAgreement(at nodes.Moment) {
	margin := at.Latest.Sub(at.Earliest) / 2
	v.Agreed = at.Earliest.Add(margin)
	v.Suspected = v.Agreed
	v.Margin = max(v.Margin, margin)
	v.AgreedEarlier = false
}

// takeSwitch records that the load has followed the target's name to another primary.
func (v *Survey) takeSwitch(s *targets.Switch) {
	v.NameChanged = s.NameChanged
	v.Promoted = s.At
	v.Successor = s.To
	v.Margin = targets.ResolveEvery
}

// follow observes a node that is or may be down. It ends when the node is back
// and its slots are served, or when the load ends.
func (w *Watch) follow(ctx context.Context, away *Period) {
	lost := away.Telling
	if len(lost) == 0 {
		topology, err := w.target.Cluster.Topology(ctx)
		if err != nil || away.NodeIndex >= len(topology.Nodes) {
			return
		}
		lost = targetstate.OwnedSlots(topology, away.NodeIndex)
		if len(lost) == 0 {
			return
		}
	}
	others, canObserve := w.target.Cluster.(targets.Observer)
	begun, nextNode := time.Now(), time.Time{}
	var surveyed time.Time
	successorNoted := false
	var servedSince time.Time // when requests began to succeed again; zero while they fail
	for w.GoesOn(ctx) {
		if s := w.nameSwitchSince(away.Begun); s != nil {
			w.nodes.ChangeSurvey(func() { away.Survey.takeSwitch(s) })
		}
		v := w.nodes.SurveyOf(away)
		served := w.servesSlot(lost[0], away.OpenAt+int64(ErrorLead))
		due := time.Since(begun) < surveyLimit || time.Since(surveyed) >= returnEvery
		if canObserve && v.Successor == "" && (v.Returned.IsZero() || !served) && due {
			surveyed = time.Now()
			asking, cancel := context.WithTimeout(ctx, askLimit)
			seen, err := others.Observe(asking, away.NodeIndex, lost[0])
			cancel()
			if err == nil {
				w.nodes.ChangeSurvey(func() {
					if v.asked.IsZero() && seen.Successor != "" && away.Unplanned { // it was over before it was noticed
						away.Survey.Margin = time.Since(away.Begun)
					}
					away.Survey.take(seen, time.Now())
					if at, known := w.Others.DeclaredFailed(away.NodeIndex, time.Now()); known && v.asked.IsZero() && seen.Agreed {
						away.Survey.takeAgreement(at)
					}
				})
			} else if v.asked.IsZero() {
				w.nodes.ChangeSurvey(func() { away.Survey.Unanswered = true })
			}
		}
		if (v.Successor != "" || served && time.Since(begun) > returnEvery) && time.Now().After(nextNode) {
			w.askNode(ctx, away)
			nextNode = time.Now().Add(returnEvery)
		}
		v = w.nodes.SurveyOf(away)
		if v.Successor != "" && !successorNoted {
			successorNoted = w.nodes.noteSuccessor(ctx, away.NodeIndex, v.Successor)
		}
		isBack := !v.Returned.IsZero()
		switch {
		case !w.servesSlot(lost[0], away.OpenAt+int64(ErrorLead)):
			servedSince = time.Time{}
		case servedSince.IsZero():
			servedSince = time.Now()
		}
		// Wait a little longer, since some clients find the new primary late.
		isServed := !servedSince.IsZero() && time.Since(servedSince) >= outage.Patience
		if away.Unplanned && (v.Successor != "" || isBack) && isServed {
			w.nodes.endOutage(away, servedSince)
		}
		if isBack && (v.ReturnedAs == results.ReturnedReplica || time.Since(v.Returned) > settledAfter) && isServed {
			return
		}
		time.Sleep(surveyEvery)
	}
}

// askNode asks a node whether it answers again, and in which role.
func (w *Watch) askNode(ctx context.Context, away *Period) {
	v := w.nodes.SurveyOf(away)
	if len(away.CutOff) > 0 && v.Healed.IsZero() {
		return
	}
	asking, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	text, err := w.target.Cluster.Command(asking, away.NodeIndex, "INFO", "replication")
	if err != nil {
		return
	}
	role := results.ReturnedPrimary
	if strings.Contains(text, "role:slave") || strings.Contains(text, "role:replica") {
		role = results.ReturnedReplica
	}
	if role == results.ReturnedPrimary && (away.HandsOver || len(away.CutOff) > 0 && v.Successor != "") {
		return // the node has not yet become a replica, so the failover is not over
	}
	watched := false // the node's process had ended; then the guard reports its return
	w.nodes.ChangeSurvey(func() {
		if away.Survey.Returned.IsZero() {
			away.Survey.Returned = time.Now()
		}
		away.Survey.ReturnedAs, watched = role, away.ProcessEnded
	})
	if away.Unplanned && !watched {
		w.nodes.SetDown(away.NodeIndex, false)
	}
}

// SurveyOf returns what the other servers have reported of a node so far.
func (n *Nodes) SurveyOf(away *Period) Survey {
	n.mu.Lock()
	defer n.mu.Unlock()
	return away.Survey
}

// ChangeSurvey calls change with n.mu held, because the guard also modifies
// the outages.
func (n *Nodes) ChangeSurvey(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}
