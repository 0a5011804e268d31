package ranges

import "slotbench/server/internal/topology"

// State is the state of a migration at the source or at the target. Diagrams of
// the states are in the comments of exporting and importing.
type State uint8

// First come the states at the source, then those at the target, and then the
// final states at both.
const (
	Connecting State = iota
	Authenticating
	Establishing
	Copying
	Following
	WaitingToPause
	Paused
	Granted

	WaitingForAck
	Receiving
	WaitingForPause
	Requested
	TakingOver
	CleaningUp

	Succeeded
	Cancelled
	Failed
)

// String returns the state as Valkey names it.
func (s State) String() string {
	return [...]string{
		"connecting", "reading-auth-response", "reading-establish-response", "snapshotting", "replicating",
		"waiting-to-pause", "failover-paused", "failover-granted",
		"waiting-for-ack", "receiving-snapshot", "waiting-for-paused", "failover-requested", "failover-granted", "cleaning-up",
		"success", "cancelled", "failed",
	}[s]
}

// Over reports whether the migration has ended.
func (s State) Over() bool { return s >= Succeeded }

// limitMillis returns how long a migration may stay in a state without advancing.
// The other node's ACKs do not count: two healthy nodes may wait for each other.
func (s State) limitMillis() int64 {
	switch s {
	case Copying, Following, Receiving, WaitingForPause:
		return stallMillis
	case Paused:
		return pauseMillis
	case Requested:
		return leaseMillis
	}
	return stepMillis
}

// progress holds the fields that both state machines share. Its times are in
// Unix milliseconds.
type progress struct {
	state          State  // never goes back
	message        string // why the migration has failed
	heardMillis    int64  // when the other node's last message arrived
	advancedMillis int64  // when the state was entered, or keys last moved in it

	// overdue means that a state which cannot be left on a guess has exceeded
	// its limit. The migration is shown as failed, and the machine keeps waiting.
	overdue bool
}

// change enters a state, and returns the given action.
func (p *progress) change(to State, do Action) Action {
	p.state = to
	return do
}

// note updates the progress after an event has found the machine in state was.
func (p *progress) note(was State, e Event, nowMillis int64) {
	if p.state != was || e == Advanced && (was == Copying || was == Receiving) {
		p.advancedMillis = nowMillis
	}
	if p.state == Succeeded {
		p.message = ""
	}
}

// stalled reports whether the state has exceeded its limit.
func (p *progress) stalled(nowMillis int64) bool {
	return nowMillis-p.advancedMillis > p.state.limitMillis()
}

// stallMessage is the message of a migration that has stalled.
func (p *progress) stallMessage() string { return "Timed out in state " + p.state.String() }

// shown returns the state that operators see.
func (p progress) shown() State {
	if p.overdue && !p.state.Over() {
		return Failed
	}
	return p.state
}

// Event is an event that a state machine handles.
type Event uint8

// First come the events at the source, then those at the target, and then the
// events at both.
const (
	Connected     Event = iota
	Authenticated       // the target has accepted AUTH, or AUTH is not needed
	Established         // the target has accepted the migration
	Copied              // all keys have been added to the outbox
	PauseAsked          // the target has received the keys, and asks for the pause
	Drained             // at most drainedBytes bytes wait in the outbox
	Held                // writes to the slots are held back, and none is running
	TakeoverAsked       // the target has received all changes, and asks for the slots
	Taken               // the target owns the slots
	NotTaken            // the target is alive long after the grant, but has not taken the slots
	Dead                // the cluster has marked the target as failed, or forgotten it

	Acknowledged
	CopyReceived
	PauseReceived
	GrantReceived
	TookOver
	CleanedUp
	Unfit // this node is shutting down, lacks replicas, or has become a replica

	Ticked
	Advanced      // keys have been copied since the last tick
	Lost          // the connection ended
	Refused       // the other node sent something that cannot be used
	Disowned      // a third node owns the slots
	Emptied       // FLUSHALL deleted the keys
	CancelOrdered // an operator cancels the migration
)

// Action is an instruction from a state machine to its caller.
type Action uint8

// The actions.
const (
	Nothing     Action = iota
	Introduce          // send ESTABLISH
	Copy               // send the keys of all slots, and then their later changes
	Drain              // wait until at most drainedBytes bytes are in the outbox, and then report Drained
	Hold               // hold back writes to the slots
	TellPaused         // send PAUSED after the last change
	Grant              // allow the target to take the slots
	Close              // close the connection, and wait until the control plane shows the owner
	Reclaim            // make sure that the target cannot take the slots any more, and then let writes continue
	Release            // let writes continue at the current owner of the slots
	GiveUp             // tell the control plane that the migration has failed; writes stay held
	AskPause           // send REQUEST-PAUSE
	AskTakeover        // send REQUEST-FAILOVER
	TakeOver           // make this node the owner of the slots
	CleanUp            // delete the received keys
)

// The timeouts of a migration.
const (
	// pauseMillis is how long, at most, writes are held back before the grant.
	// After that, the migration fails.
	pauseMillis = 5000
	// leaseMillis is how long, at most, the grant may take to arrive once the
	// target has requested the slots. After that, the target must not take the
	// slots. Its process may have been suspended, and the source may have
	// reclaimed the slots meanwhile.
	leaseMillis = 3000
	// grantMillis is how long after the grant the source waits for the target
	// to take the slots. After that, the source checks whether it can reclaim
	// them. grantMillis is longer than leaseMillis.
	grantMillis = topology.GrantMillis
	// takeoverMillis is how long after its request the target may take the slots, if
	// its disk holds it up. The rest of grantMillis is for telling the source.
	takeoverMillis = grantMillis - 500
	// A connection counts as lost if no message has arrived for silenceMillis.
	silenceMillis = 60_000
	// stallMillis is how long the copy may go on without moving a key, and how
	// long the target may take to catch up. One value may have 512 MiB.
	stallMillis = 180_000
	// stepMillis is the limit of every other state.
	stepMillis = 60_000
)
