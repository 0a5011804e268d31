// An event that takes a node away is over for the servers when its slots are
// served again. Clients may need much longer: a library goes on asking the dead
// node, or reports its failures late. All of that is the same outage, so the
// event's window stays open until the load's own requests succeed.

package watch

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Telling returns those of a node's slots that show whether the node serves: the
// ones that no step moves. The others may be on another node when it fails. If
// all of them move, telling returns them all.
func (n *Nodes) Telling(owned []slot.Slot) []slot.Slot {
	if staying := n.unmoved(owned); len(staying) > 0 {
		return staying
	}
	return owned
}

// unmoved returns those of some slots that no step moves.
func (n *Nodes) unmoved(slots []slot.Slot) []slot.Slot {
	return lists.Where(slots, func(s slot.Slot) bool {
		_, moves := slices.BinarySearch(n.planned, s)
		return !moves
	})
}

// Serves reports whether the load's requests to the slots of a step's node
// succeed, counting only those sent after the given time. It returns true if
// that is unknown.
func (w *Watch) Serves(away *Period, after int64) bool {
	return len(away.Telling) == 0 || w.servesSlot(away.Telling[0], after)
}

// servesSlot is like serves, for the node of one slot.
func (w *Watch) servesSlot(wanted slot.Slot, after int64) bool {
	return w.Witness == nil || w.Witness.Serves(wanted, after)
}

// recovered reports whether clients no longer feel a step that has ended: the
// slots of its node are served, so are all nodes whose requests failed, and no
// request has failed for errorTail.
func (w *Watch) recovered(away *Period) bool {
	if w.Witness == nil {
		return true
	}
	now, _ := w.Clock.At(time.Now())
	ended, _ := w.Clock.At(away.Ended)
	return w.Serves(away, ended) && len(w.Witness.Failing(0, 0)) == 0 && now-w.Witness.LastFailure() >= int64(ErrorTail)
}

// ShutWhenRecovered closes the window of a step that has ended and made requests
// fail. If the clients have recovered, the window ends at the given time.
// Otherwise it is closed in the background once they have.
func (w *Watch) ShutWhenRecovered(away *Period, at time.Time) {
	if w.recovered(away) {
		w.Shut(away, at)
		return
	}
	w.observers.Go(func() {
		if w.Poll(context.Background(), ServePoll, func() bool { return w.recovered(away) }) {
			w.Shut(away, time.Now())
		}
	})
}

// Shut closes the window of a step that made requests fail. Later failures are
// a new outage.
func (w *Watch) Shut(away *Period, at time.Time) {
	away.ShutAt, _ = w.Clock.At(at)
	w.recorder.CloseWindow(away.Window, away.ShutAt)
	w.shutAt.Store(away.ShutAt)
	w.expected.Add(-1)
}

// RequestsAreFailing reports whether the load still feels an outage.
func (w *Watch) RequestsAreFailing() bool {
	now, known := w.Clock.At(time.Now())
	if w.Witness == nil || !known {
		return false
	}
	return len(w.Witness.Failing(0, 0)) > 0 || now-w.Witness.LastFailure() < int64(ErrorTail)
}
