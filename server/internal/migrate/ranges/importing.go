package ranges

import "cmp"

// importing is the target's side of a migration, as a state machine:
//
//	waiting for ack -> receiving -> waiting for pause -> requested -> taking over -> succeeded
//	       |               |                |                |            |
//	       +---------------+----------------+----------------+------------+-> cleaning up -> failed
type importing struct {
	progress
	cancelled       bool  // an operator cancelled the migration
	requestedMillis int64 // when the takeover was requested, in Unix milliseconds
}

// step changes the state after an event. It returns the action that the target
// must carry out.
func (m *importing) step(e Event, text string, nowMillis int64) Action {
	defer m.note(m.state, e, nowMillis)
	if m.state.Over() {
		return Nothing
	}
	if m.state >= TakingOver {
		return m.stepLocal(e, text, nowMillis)
	}
	// next makes the transition from -> to. If m.state differs from the
	// expected state, the event is an error, and the migration fails.
	next := func(from, to State, do Action) Action {
		if m.state != from {
			return m.fail("Unexpected state machine transition")
		}
		return m.change(to, do)
	}
	switch e {
	case Acknowledged:
		if m.state == WaitingForAck {
			m.state = Receiving
		}
	case CopyReceived:
		return next(Receiving, WaitingForPause, AskPause)
	case PauseReceived:
		m.requestedMillis = nowMillis
		return next(WaitingForPause, Requested, AskTakeover)
	case GrantReceived:
		if nowMillis-m.requestedMillis > leaseMillis {
			return m.fail("The grant came too late")
		}
		return next(Requested, TakingOver, TakeOver)
	case Ticked:
		switch {
		case nowMillis-m.heardMillis > silenceMillis:
			return m.fail("Timed out after too long with no interaction")
		case m.stalled(nowMillis):
			return m.fail(m.stallMessage())
		}
	case Lost:
		return m.fail("Connection lost to source. Check CLUSTER GETSLOTMIGRATIONS on the source node for more information.")
	case Refused, Unfit:
		return m.fail(text)
	case Disowned:
		return m.fail("Slots are no longer owned by source node")
	case Emptied:
		return m.fail("Data was flushed")
	case CancelOrdered:
		m.cancelled = true
		return m.fail("")
	}
	return Nothing
}

// stepLocal implements m.step for the states in which the target waits for its
// own node. Nothing interrupts them: a takeover that has begun may succeed.
func (m *importing) stepLocal(e Event, text string, nowMillis int64) Action {
	switch {
	case m.state == TakingOver && e == TookOver:
		return m.change(Succeeded, Release)
	case m.state == TakingOver && e == Refused:
		return m.fail(text)
	case m.state == CleaningUp && e == CleanedUp && m.cancelled:
		m.state = Cancelled
	case m.state == CleaningUp && e == CleanedUp:
		m.state = Failed
	case e == Ticked && m.stalled(nowMillis):
		m.overdue = true
		m.message = cmp.Or(m.message, m.stallMessage())
	}
	return Nothing
}

func (m *importing) fail(message string) Action {
	m.state, m.message = CleaningUp, message
	return CleanUp
}
