package raft

import (
	"fmt"
	"slices"
	"strconv"

	consensus "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// Machine is one node's part of the control plane.
type Machine struct {
	self     Node // this node's address; its role is in the state
	settings Settings
	local    Local // the argument of the current step
	now      int64 // local.Nanos

	node     *consensus.RawNode
	storage  *consensus.MemoryStorage
	ready    *consensus.Ready // the Ready whose data are being stored, or nil
	hard     *pb.HardState    // hard state not yet on disk, or nil; see Take
	members  *pb.ConfState    // the voting nodes and the others
	applied  uint64           // index of the last entry that the state includes
	term     uint64           // term of the last entry that the state includes
	snapshot uint64           // index of the last snapshot
	outdated bool             // the snapshot lists former members, so that a new node could not use it
	state    *State           // nil: the node is about to join a cluster
	contact  string           // bus address of the member through which this node joins; "": it is not joining
	refused  string           // why the cluster refuses this node

	admittedBy string           // id of the cluster that has answered this node's request to join
	behind     []uint64         // see keepWaiting
	claim      claim            // see identity.go
	routes     map[uint64]route // by number
	guard      Guard
	timeouts   [2]int64 // the cluster's timeout and the node's own, as keepPace last saw them
	lostIndex  uint64   // index of an entry that this node has acknowledged and lost; 0: none
	forced     forcedFailover

	started   int64 // when Start was called
	tickAt    int64 // when the next tick is due
	beatAt    int64 // when the next beat is due
	lease     lease
	followed  followed
	changedAt int64           // when the members last changed, or when the node started
	oldMoves  map[string]bool // see giveUpOldMoves; nil: the first lease has not begun
	serial    uint64          // number of the last command that the machine itself has proposed
	proposals []proposal
	reads     []read
	leading   *leading // nil: another node leads
	offsets   []int64  // replication offset of each node, as last reported by the leader
	effects   Effects

	primaryReached int64             // see notePrimaryOffset
	copied         map[string]int64  // by the replica's id; see noteCopied
	warnings       []Warning         // see Warnings
	reported       []string          // this node's problems, as of its last beat
	detours        map[uint64]detour // by number; see relay.go
	relayTurn      int               // index of the last node that askRelays has considered
}

// The intervals of go.etcd.io/raft. A tick is 1/ticksPerTimeout of the node
// timeout.
const (
	ticksPerTimeout = 40
	electionTicks   = 10 // without a leader, an election begins after 10 to 20 ticks
	heartbeatTicks  = 5
	beatTicks       = 4 // interval of beats, in ticks
)

// The limits of the log.
const (
	// snapshotEntries is the number of log entries that a new snapshot
	// replaces.
	snapshotEntries = 1000
	// keptEntries is the number of entries that stay in memory after a snapshot
	// has replaced them on disk. Nodes that are slightly behind need them.
	keptEntries     = 500
	messageBytes    = 1 << 20  // limit for the entries in one message
	waitingBytes    = 64 << 20 // limit for proposals that no majority has stored yet
	messagesAhead   = 64       // limit for unanswered messages to one node
	firstIndex      = 1        // index of the snapshot with which a cluster begins
	firstTerm       = 1
	minTimeout      = 100 // milliseconds
	nanosPerMilli   = 1_000_000
	numberDigits    = 16 // Number uses the first 16 digits of an id
	maxNotesPerStep = 100
	defaultTimeout  = 15_000
)

// Number converts a node's id to the number that go.etcd.io/raft uses for the
// node. It returns 0 if the id is not valid.
func Number(id string) uint64 {
	if len(id) != 40 {
		return 0
	}
	n, _ := strconv.ParseUint(id[:numberDigits], 16, 64)
	return n
}

// New returns the machine of a node. If the Disk is empty, the node has no
// cluster: call Join. Call Start before the first step.
func New(self Node, s Settings, d Disk) (*Machine, error) {
	if Number(self.ID) == 0 {
		return nil, fmt.Errorf("%q is not a node id: want 40 hex digits", self.ID)
	}
	m := &Machine{self: self, settings: s, storage: consensus.NewMemoryStorage(), members: new(pb.ConfState),
		routes: map[uint64]route{}, detours: map[uint64]detour{}, copied: map[string]int64{}, guard: guardUnknown}
	if err := d.check(); err != nil {
		return nil, err
	}
	if d.Snapshot != nil {
		if err := m.load(d.Snapshot); err != nil {
			return nil, err
		}
	}
	if m.state != nil && len(m.state.Nodes) == 1 && len(d.Entries) == 0 {
		m.guard = unguarded // there is no other node to wait for
	}
	if d.Hard != nil {
		known := &pb.HardState{Term: new(d.Hard.GetTerm()), Vote: new(d.Hard.GetVote()), Commit: new(max(d.Hard.GetCommit(), m.applied))}
		_ = m.storage.SetHardState(known) // never fails
	}
	if err := m.storage.Append(d.Entries); err != nil {
		return nil, err
	}
	var err error
	m.node, err = consensus.NewRawNode(&consensus.Config{
		ID: Number(self.ID), ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks,
		Storage: m.storage, Applied: m.applied,
		MaxSizePerMsg: messageBytes, MaxUncommittedEntriesSize: waitingBytes, MaxInflightMsgs: messagesAhead,
		CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		Logger: silentLogger{},
	})
	return m, err
}

// Start sets the machine's clock. A node that is the only voter becomes the
// leader at once.
func (m *Machine) Start(l Local) {
	m.step(l)
	m.tickAt, m.beatAt = m.now+m.tickNanos(), m.now
	m.changedAt, m.followed.before = m.now, m.now
	m.started = m.now
	m.lease.direct = m.now
	if m.state != nil {
		m.keepPace()
	}
	if voters := m.members.GetVoters(); len(voters) == 1 && voters[0] == Number(m.self.ID) {
		_ = m.node.Campaign() // no other node can lead; after an error, a later tick starts the election
	}
	m.beat()
}

// Configure applies new settings.
func (m *Machine) Configure(s Settings) { m.settings = s }

func (m *Machine) step(l Local) { m.local, m.now = l, l.Nanos }

// NextTick returns the time, by Local.Nanos, at which Tick must be called.
func (m *Machine) NextTick() int64 { return m.tickAt }

// Tick does what is due, such as a beat or an election.
func (m *Machine) Tick(l Local) {
	m.step(l)
	if m.now >= m.tickAt {
		m.tickAt = m.now + m.tickNanos() // if the process was suspended, its missed ticks are not repeated
		if m.refused != removed {        // a removed node would campaign for ever
			m.node.Tick()
		}
	}
	m.yieldToClaim()
	m.checkLeader()
	if problems := l.problems(); m.now >= m.beatAt || !slices.Equal(problems, m.reported) {
		m.reported = problems
		m.beatAt = m.now + beatTicks*m.tickNanos()
		m.beat()
	}
	m.repeatProposals()
	m.repeatReads()
	if m.leading != nil {
		m.lead()
	}
}

// checkLeader records whether this node leads.
func (m *Machine) checkLeader() {
	status := m.node.BasicStatus()
	leads := status.RaftState == consensus.StateLeader
	switch {
	case !leads:
		m.leading = nil
	case m.leading == nil || m.leading.term != status.GetTerm():
		m.leading = m.newLeading(status.GetTerm())
		m.note("leads the cluster in term %d", status.GetTerm())
	}
}
