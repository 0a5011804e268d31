package gossip

import (
	"fmt"
	"math/rand/v2"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// Machine holds one node's view of the cluster, and decides what the node does.
// Only one of its methods may run at a time.
type Machine struct {
	identity Identity
	settings Settings
	random   *rand.Rand

	local       Local // the server's state at the current step
	effects     Effects
	stats       Stats
	rumourRound uint64 // number of messages with gossip so far

	nextSecond int64 // when the once-per-second work is next due
	phase      int64 // in a large cluster, how many ms after each whole second this node has a beat

	self     *node
	nodes    []*node // in the order of joining, so that a run can be repeated exactly
	suspects []*node // nodes that were Suspected at the last tick
	seats    []*node // the nodes, by seat: a small number that other fields use in place of a pointer; nil: the seat is free
	due      []int64 // by seat: the time at which checkDueNodes checks the node
	joined   int     // number of replicas whose primary is known
	byID     map[string]*node
	links    map[Link]*link
	lastLink Link
	banned   []ban

	owners    [slot.DefaultCount]int16  // by slot: the owner's seat, or slot.NoOwner
	peers     *[slot.DefaultCount]int16 // by slot: for an open slot, the seat of the node to which it moves or from which it comes, and otherwise slot.NoOwner; nil: no slot was ever open
	opened    Slots                     // open slots: those marked as migrating or importing
	unclaimed Slots                     // slots that their owner's last claim lacked, and that no other node has claimed yet
	remains   remains                   // slots of other nodes whose keys this node has
	grants    []*grant                  // slots of this node that another may have taken
	unowned   int                       // number of slots without an owner
	size      int                       // number of primaries that own slots, which are the voters

	currentEpoch  uint64 // at least as high as every known node's epoch
	lastVoteEpoch uint64 // epoch of this node's last vote

	state    state
	election election
	handover handover

	following   bool // the server has been told to replicate from this node's primary
	unannounced bool // this node has imported slots since the last Take

	lastMap      *topology.Map // the last result of Map; nil: none yet
	current      bool          // lastMap is up to date
	changedSlots Slots         // slots that have changed since lastMap was built
	mapped       []*node       // the nodes, by their index in lastMap.Nodes
}

// New returns the machine of a node that is alone in its cluster. The seed
// determines every random choice.
func New(id Identity, s Settings, seed uint64) *Machine {
	m := &Machine{
		identity: id, random: rand.New(rand.NewPCG(seed, 0x9e3779b97f4a7c15)),
		byID: map[string]*node{}, links: map[Link]*link{},
		unowned: int(slot.DefaultCount), state: state{down: true},
	}
	for s := range m.owners {
		m.owners[s] = slot.NoOwner
	}
	m.phase = m.random.Int64N(secondMillis)
	m.self = newNode(id.ID, Myself|Primary, 0)
	m.self.host = id.Host
	m.self.shardID = m.newID()
	m.add(m.self)
	m.configure(s)
	m.handover.reset()
	return m
}

// Tick does the timer-driven work. Call it every 100 ms, or after the delay
// that NextTickMillis returns.
func (m *Machine) Tick(l Local) {
	m.begin(l)
	second := m.secondPassed()
	if second {
		m.pingRandomNode()
	}
	m.checkDueNodes()
	if second {
		m.forgetRemains()
	}
	m.forgetDeparted()
	m.askTargets()
	m.expireHandover()
	m.advanceHandover()
	m.repeatFinalOffset()
	if m.self.is(Replica) {
		m.shortenChain()
		m.startFollowing()
		m.runElection()
		if second {
			m.migrateReplica()
		}
	}
	m.recheckState()
	m.end()
}

// Take returns the work from all steps since the last Take.
func (m *Machine) Take() Effects {
	if m.unannounced {
		m.unannounced = false
		m.announce()
	}
	taken := m.effects
	m.effects = Effects{}
	return taken
}

// begin starts a step with the current state of the server.
func (m *Machine) begin(l Local) { m.local = l }

// end completes a step by doing any follow-up work that the step has triggered.
func (m *Machine) end() {
	m.settleGrants()
	if m.handover.progressed {
		m.handover.progressed = false
		m.advanceHandover()
		m.runElection()
	}
	if m.election.progressed {
		m.election.progressed = false
		m.runElection()
	}
	if m.state.stale {
		m.updateState()
	}
}

func (m *Machine) now() int64 { return m.local.NowMillis }

// save makes the caller write the node's file before it sends anything.
func (m *Machine) save() { m.effects.Save = true }

// mapChanged makes the next call of Map return a new map.
func (m *Machine) mapChanged() { m.current, m.effects.Changed = false, true }

// topologyChanged records that a node's role or the owner of a slot has
// changed.
func (m *Machine) topologyChanged() {
	m.save()
	m.mapChanged()
	m.state.stale = true
}

// note adds a message to the node's log.
func (m *Machine) note(format string, args ...any) {
	m.effects.Notes = append(m.effects.Notes, fmt.Sprintf(format, args...))
}
