package ranges

// exporting is the source's side of a migration, as a state machine:
//
//	connecting -> authenticating -> establishing --------------------> copying
//	                                                                      |
//	  granted <- paused <- (hold) <- waiting to pause <- following <------+
//	     |
//	     +-> succeeded, when the control plane shows the target as the owner
//
// Events come from several goroutines. The target may ask for the pause before
// the copying goroutine reports its end; the state following is then skipped.
//
// After a failure before the grant, the state is failed, and clients continue
// to write at the source. After the grant, the target may own the slots
// although the source has not heard so yet. So the source holds back writes
// until the control plane shows the owner. Otherwise an acknowledged write
// could be lost.
type exporting struct {
	progress
	sinceMillis int64 // when the pause began or, in state Granted, when the grant was made; Unix milliseconds
	lost        bool  // the connection was lost after the grant
}

// step changes the state after an event. It returns the action that the source
// must carry out.
func (x *exporting) step(e Event, text string, nowMillis int64) Action {
	defer x.note(x.state, e, nowMillis)
	if x.state.Over() {
		return Nothing
	}
	if x.state == Granted {
		return x.stepGranted(e, nowMillis)
	}
	// next makes the transition from -> to. In any other state, it ignores the
	// event.
	next := func(from, to State, do Action) Action {
		if x.state != from {
			return Nothing
		}
		return x.change(to, do)
	}
	switch e {
	case Connected:
		return next(Connecting, Authenticating, Nothing)
	case Authenticated:
		return next(Authenticating, Establishing, Introduce)
	case Established:
		return next(Establishing, Copying, Copy)
	case Copied:
		return next(Copying, Following, Nothing)
	case Drained:
		if x.state == WaitingToPause && x.sinceMillis == 0 {
			x.sinceMillis = nowMillis
			return Hold
		}
	case Held:
		if x.sinceMillis != 0 {
			return next(WaitingToPause, Paused, TellPaused)
		}
	case PauseAsked:
		if x.state != Following && x.state != Copying {
			return x.fail("Unexpected state machine transition")
		}
		return x.change(WaitingToPause, Drain)
	case TakeoverAsked:
		switch {
		case x.state != Paused:
			return x.fail("Unexpected state machine transition")
		case nowMillis-x.sinceMillis > pauseMillis:
			return x.fail("Unpaused before failover completed")
		}
		x.sinceMillis = nowMillis
		return x.change(Granted, Grant)
	case Ticked:
		switch {
		case x.sinceMillis != 0 && nowMillis-x.sinceMillis > pauseMillis:
			return x.fail("Timed out before streaming completed")
		case nowMillis-x.heardMillis > silenceMillis:
			return x.fail("Timed out after too long with no interaction")
		case x.stalled(nowMillis):
			return x.fail(x.stallMessage())
		}
	case Lost:
		return x.fail("Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node for more information.")
	case Refused:
		return x.fail(text)
	case Disowned, Taken:
		return x.fail("Slots are no longer owned by myself")
	case Emptied:
		return x.fail("Data was flushed")
	case CancelOrdered:
		return x.change(Cancelled, Release)
	}
	return Nothing
}

// stepGranted implements x.step for state Granted. In this state, the source
// waits until the slots' owner is certain.
func (x *exporting) stepGranted(e Event, nowMillis int64) Action {
	switch e {
	case Taken:
		return x.change(Succeeded, Release)
	case Disowned:
		return x.fail("Slots are no longer owned by myself")
	case Lost:
		x.lost = true
	case Ticked:
		if !x.lost && nowMillis-x.sinceMillis > grantMillis {
			x.lost = true
			return Close
		}
		if !x.overdue && x.stalled(nowMillis) {
			x.overdue = true
			x.message = "The target was granted the slots, and nobody knows whether it took them. Writes to them wait until that is known"
			return GiveUp
		}
	case NotTaken, Dead:
		if x.lost && nowMillis-x.sinceMillis > grantMillis {
			x.fail("The target was granted the slots and did not take them")
			return Reclaim
		}
	}
	return Nothing
}

func (x *exporting) fail(message string) Action {
	x.state, x.message = Failed, message
	return Release
}
