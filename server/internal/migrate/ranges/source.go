package ranges

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/topology"
)

// source is a migration of slots from this node to another one.
type source struct {
	migration
	out            *outbox
	stoppedSending atomic.Bool // changes are no longer sent to the target
	bulk           bool        // the target is a slotbench server, which understands frames with many keys
	backlog        backlog     // of the slot that is being copied

	running context.Context // ends when the migration or the node ends
	end     context.CancelFunc

	// mu guards the fields below.
	machine    exporting
	conn       net.Conn
	held       bool  // writes to the slots are held back
	lostMillis int64 // Unix milliseconds at which the connection was lost after the grant; 0: it was not
}

func newSource(m *Moves, o command.SlotOrder) *source {
	s := &source{out: newOutbox(m.config.WaitingLimit())}
	s.running, s.end = context.WithCancel(m.ctx)
	s.begin(m, o, &s.machine.progress)
	return s
}

// run carries out the migration, and returns when it is over and the moved keys
// are deleted.
func (s *source) run() {
	s.moves.record()
	s.serveTarget()
	<-s.running.Done()
	s.handle(Refused, "The node shuts down") // has no effect if the migration is over
	s.out.close()
	s.moves.ended()
	if state := s.state(); state == Succeeded {
		s.awaitDeletion()
	} else {
		s.moves.config.Ended(s.describe(), state == Cancelled)
	}
	s.leaveSlots()
}

// leaveSlots removes the slots' references to a migration that has ended.
func (s *source) leaveSlots() {
	st, now := s.moves.config.Store, time.Now().UnixMilli()
	for _, at := range s.slots {
		st.Lock(at, now)
		if s.moves.receivers[at].to == s {
			s.moves.receivers[at] = changeReceiver{}
		}
		st.Unlock(at)
	}
}

// serveTarget connects to the target, and handles its messages until the
// connection ends.
func (s *source) serveTarget() {
	known := s.moves.config.Cluster.Map()
	at, found := known.Lookup(s.order.Target)
	if !found {
		s.handle(Refused, "Unable to connect to target node: target node not found")
		return
	}
	conn, err := s.moves.config.Dial(s.running, known.Nodes()[at].Node.Addr())
	if err != nil {
		s.handle(Refused, "Unable to connect to target node: "+err.Error())
		return
	}
	defer conn.Close()
	s.mu.Lock()
	s.conn = conn
	s.mu.Unlock()
	defer context.AfterFunc(s.running, func() { _ = conn.Close() })() // interrupts reads when the migration ends
	s.handle(Connected, "")
	peer := newPeer(conn)
	if fault := s.moves.authenticate(peer); fault != "" {
		s.handle(Refused, fault)
		return
	}
	s.moves.running.Go(func() {
		if err := s.out.run(conn); err != nil {
			_ = conn.Close() // reading from the connection then returns an error
		}
	})
	s.handle(Authenticated, "")
	answer, err := peer.Next()
	switch {
	case err != nil:
		s.handle(Lost, "")
		return
	case answer.IsError():
		s.handle(Refused, "Received error during handshake to target: -"+string(answer.Text))
		return
	}
	s.bulk = string(answer.Text) == "OK"+command.BulkSlots
	s.handle(Established, "")
	s.listen(peer)
}

// listen handles the target's messages until the connection ends.
func (s *source) listen(peer *resp.Conn) {
	for {
		message, err := peer.Next() // a command has the form of a reply: an array of strings
		if err != nil {
			s.handle(Lost, "")
			return
		}
		s.heard()
		var args [][]byte
		for arg := range resp.List(message.Raw) {
			args = append(args, arg.Text)
		}
		switch syncWord(args) {
		case "request-pause":
			s.handle(PauseAsked, "")
		case "request-failover":
			s.handle(TakeoverAsked, "")
		case "ack":
		case "capa":
			s.handleCapa(args[3:])
		default:
			s.handle(Refused, "Unknown SYNCSLOTS subcommand used")
		}
	}
}

// A slotbench target also sends these words, as arguments of the subcommand
// CAPA. Valkey ignores them. Messages on the cluster bus would give the source
// the same information, but later.
const (
	epochWord = "epoch" // the epoch under which the target will take the slots; from a source, the lowest that it may use
	takenWord = "taken" // the target has taken the slots under this epoch
)

// handleCapa handles the arguments of CAPA from a slotbench target. The target's
// epoch arrives before the pause. It is stored on disk at once, so that clients
// need not wait for the disk during the pause.
func (s *source) handleCapa(words [][]byte) {
	if len(words) != 2 {
		return
	}
	epoch, err := strconv.ParseUint(string(words[1]), 10, 64)
	if err != nil {
		return
	}
	switch string(words[0]) {
	case epochWord:
		s.moves.config.Cluster.ObserveEpoch(epoch)
	case takenWord:
		if s.state() == Granted {
			s.moves.config.Cluster.Concede(s.order.Target, epoch, s.slots)
			s.checkOwner(s.moves.config.Cluster.Map(), nil)
		}
	}
}

// handle passes an event to the state machine, and carries out the machine's
// action.
func (s *source) handle(e Event, text string) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.machine.state.Over() {
		return
	}
	if _, full := s.out.size(); e == Ticked && full {
		e, text = Refused, "The target is too slow: too many changes are queued for it"
	}
	if e == TakeoverAsked && !s.mayGrant() {
		e, text = Refused, "The source node is handing over to its replica"
	}
	before := s.machine.state
	action := s.machine.step(e, text, now.UnixMilli())
	if s.machine.state != before {
		s.entered(now)
		s.moves.config.Log.Info("migration of slots", "name", s.order.Name, "slots", rangesText(s.order.Ranges), "to", s.order.Target,
			"state", s.machine.state.String(), "message", s.machine.message)
	} else if e == Ticked && now.Unix() > s.lastTick && s.machine.state >= Copying && !s.machine.lost {
		s.lastTick = now.Unix()
		s.out.add(syncCommand("ACK"))
	}
	if s.machine.lost && s.lostMillis == 0 {
		s.lostMillis = now.UnixMilli()
	}
	s.act(action)
	if s.machine.state.Over() {
		s.stoppedSending.Store(true)
		s.end()
	}
}

// mayGrant reports whether no manual failover has begun at this node, or ended with its
// replacement. The replica and the target would both take the slots. The caller holds
// s.mu, so a failover that begins later sees the grant (Moves.Granting).
func (s *source) mayGrant() bool {
	return !s.moves.dispatcher.Held() && ownerOf(s.moves.config.Cluster.Map(), s.slots) == s.order.Source
}

// act carries out an action of the state machine. It must not wait, since the
// caller holds s.mu.
func (s *source) act(a Action) {
	switch a {
	case Introduce:
		words := []string{"ESTABLISH", "SOURCE", s.order.Source, "NAME", s.order.Name, "SLOTSRANGE"}
		s.out.add(syncCommand(appendBounds(words, s.order.Ranges)...))
	case Copy:
		s.out.add(syncCommand("ACK"))
		s.moves.running.Go(s.copy)
	case Drain:
		s.out.whenDrained(func() { s.handle(Drained, "") })
	case Hold:
		s.moves.running.Go(s.hold)
	case TellPaused:
		s.out.add(syncCommand("PAUSED"))
	case Grant:
		s.moves.running.Go(s.grant)
	case Close:
		_ = s.conn.Close()
	case Reclaim:
		s.moves.running.Go(func() {
			s.moves.config.Cluster.Reclaim(s.order.Name)
			s.release()
		})
	case GiveUp:
		s.moves.running.Go(func() { s.moves.config.Ended(s.describe(), false) })
	case Release:
		if s.held {
			s.held = false
			s.moves.running.Go(s.release)
		}
	}
}

// grant allows the target to take the slots, once the control plane has recorded that.
func (s *source) grant() {
	least, err := s.moves.config.Cluster.Grant(s.order.Target, s.slots)
	if err != nil {
		s.moves.config.Log.Warn("cannot grant slots", "name", s.order.Name, "error", err)
		return // both nodes go on as if the message were lost
	}
	var epoch []byte
	if s.bulk {
		epoch = syncCommand("CAPA", epochWord, strconv.FormatUint(least, 10))
	}
	s.out.add(append(epoch, syncCommand("FAILOVER-GRANTED")...))
}

// release lets writes to the slots go on. A command checks first the owner and then the
// hold, so one that has seen the former owner must still find the hold.
func (s *source) release() {
	s.awaitCommands()
	s.moves.config.Flights.FreeSlots(s.slots)
}

// awaitCommands locks each slot once, to wait for the commands that have begun.
func (s *source) awaitCommands() {
	st, now := s.moves.config.Store, time.Now().UnixMilli()
	for _, at := range s.slots {
		st.Lock(at, now)
		st.Unlock(at)
	}
}

// hold holds back new writes to the slots, and waits for those that have begun.
func (s *source) hold() {
	s.mu.Lock()
	if s.machine.state.Over() {
		s.mu.Unlock()
		return
	}
	st := s.moves.config.Store
	s.held = true
	s.pauseBegan = time.Now().UnixMicro()
	s.moves.config.Flights.HoldSlots(st.Count(), s.slots)
	s.mu.Unlock()
	s.awaitCommands()
	s.stoppedSending.Store(true) // the target deletes expired keys itself once it owns the slots
	s.handle(Held, "")
}

// checkOwner informs the state machine if the slots have a new owner. If the
// connection was lost after the grant, it also reports whether the target is
// alive.
func (s *source) checkOwner(known *topology.Map, members []topology.Member) {
	switch ownerOf(known, s.slots) {
	case s.order.Source:
	case s.order.Target:
		s.handle(Taken, "")
		return
	default:
		s.handle(Disowned, "")
		return
	}
	s.mu.Lock()
	lostMillis := s.lostMillis
	s.mu.Unlock()
	if lostMillis == 0 || members == nil {
		return
	}
	if cluster := s.moves.config.Cluster; cluster.Undecided(s.slots[0]) || !cluster.Map().Owns(s.slots[0]) {
		return
	}
	i := slices.IndexFunc(members, func(m topology.Member) bool { return m.ID == s.order.Target })
	switch {
	case i < 0 || members[i].Failed:
		s.handle(Dead, "")
	case members[i].PongMillis > lostMillis+leaseMillis:
		s.handle(NotTaken, "")
	}
}

func (s *source) concerns(at slot.Slot) bool { return slot.Holds(s.order.Ranges, at) }

func (s *source) describe() command.SlotMigration {
	m := s.report()
	m.WaitingBytes, _ = s.out.size()
	return m
}

// deletionMillis is the interval at which awaitDeletion polls for the moved
// keys to be gone.
const deletionMillis = 5

// awaitDeletion waits until the keys of the moved slots are deleted from this
// node, and records when that happened.
func (s *source) awaitDeletion() {
	ticks := time.NewTicker(deletionMillis * time.Millisecond)
	defer ticks.Stop()
	for _, at := range s.slots {
		for s.moves.config.Store.Account(at).Keys > 0 {
			select {
			case <-ticks.C:
			case <-s.moves.ctx.Done():
				return
			}
			if s.moves.config.Cluster.Map().Owns(at) { // the slot has been moved back to this node
				return
			}
		}
	}
	s.mu.Lock()
	s.keysDeleted = time.Now().UnixMicro()
	s.mu.Unlock()
}
