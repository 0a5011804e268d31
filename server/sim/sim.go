// Package sim tests the control planes gossip and raft. It runs whole clusters
// of their step machines in virtual time, with failing networks, disks and
// clocks, and checks the invariants after every step. The same seed always
// gives the same run.
//
// First, all nodes must agree. Then come several rounds of faults, and the
// nodes must agree again after each round. The faults are as follows. Messages
// arrive late. Links break and lose their messages. Partitions hold messages
// back in one or both directions. Nodes are killed, even while they save their
// state, and start again from their disk. Hosts lose power. Processes are
// suspended for a while. Clocks jump, and run at different speeds.
//
// The last rounds have the faults of operators: a wiped disk, changed addresses,
// an address that another node takes, a removed node that keeps running, and
// unequal settings. At the end, a primary whose replicas lag restarts with the data
// of an old folder.
//
// The package opens no socket, reads no clock and starts no goroutine. No
// server uses it.
package sim

import (
	"fmt"
	"runtime/debug"
	"time"

	"slotbench/server/internal/gossip"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/topology"
)

// Machine is the part of gossip.Machine that the simulator uses.
type Machine interface {
	Tick(l gossip.Local)
	NextTickMillis() int64
	Accepted(l gossip.Local, remoteHost, localHost string) gossip.Link
	Linked(l gossip.Local, link gossip.Link, localHost string)
	Unlinked(l gossip.Local, link gossip.Link)
	Receive(l gossip.Local, link gossip.Link, m *gossip.Message)
	Take() gossip.Effects

	Meet(l gossip.Local, host string, port, busPort int) error
	Forget(l gossip.Local, id string) error
	Configure(l gossip.Local, s gossip.Settings)
	Replicate(l gossip.Local, id string) error
	Failover(l gossip.Local, mode gossip.FailoverMode) error
	SetConfigEpoch(l gossip.Local, epoch uint64) error
	ChangeSlots(l gossip.Local, change func(*topology.Map) (*topology.Map, error)) error

	Standing() gossip.Standing
	HandingOver() bool
	Members() []gossip.Member
	File() *gossip.File
	Restore(f *gossip.File) error
}

// Options holds the options of a run.
type Options struct {
	Seed   uint64
	Nodes  int  // 0: a random number
	Record bool // record the events for Result.Transcript

	// New creates the machines of Run. If it is nil, gossip.New creates them.
	New func(id gossip.Identity, s gossip.Settings, seed uint64) Machine

	// Break changes each message of RunRaft, to break a rule on purpose. It may
	// be nil.
	Break  func(m *raft.Message)
	faults func(w *raftWorld) // causes the faults of RunRaft; nil: random faults
}

// Result is the result of a run.
type Result struct {
	Violation  *Violation // the broken invariant; nil: none
	Length     time.Duration
	Messages   int64
	Promotions int             // number of replicas that became primaries
	Settled    []time.Duration // how long the nodes took to agree after each round of faults
	Transcript string          // "": not recorded

	// Only Run sets these.
	Votes     int             // number of votes in elections
	Written   int64           // number of acknowledged writes; each primary accepts one per millisecond
	Lost      int64           // number of acknowledged writes that a promoted replica or an old folder did not have
	Takeovers []time.Duration // how long it took after each fault until all slots were served again

	// Only RunRaft sets these.
	Decisions   int             // number of commands whose proposer got an answer
	Elections   int             // number of terms that had a leader
	Successions []time.Duration // for each lost leader, how long the remaining nodes took to follow a new leader and serve clients
}

// world is the state of a run of package gossip.
type world struct {
	run
	network
	settings   gossip.Settings
	processes  []*process
	ids        map[string]*process
	slowDisks  int  // slow saves, per thousand
	noRestarts bool // no node starts again, so nodes need not save their state

	claims   map[uint64][]claim    // all claims so far, by config epoch
	ordered  bool                  // an admin command has created epochs without an election
	forks    map[primaryTerm]int64 // for each ended primaryTerm, the number of its writes that the next primary had
	bytes    int64                 // size of all messages on the bus
	received []entry               // the messages for the transcript
}

// Run simulates a cluster with the given options, and returns the result.
func Run(o Options) (result Result) {
	w := newWorld(o)
	defer func() {
		if reason := recover(); reason != nil {
			w.fail(NoPanic, nil, "%v\n%s", reason, debug.Stack())
		}
		result = w.end(w.transcript)
	}()
	w.play()
	return
}

// emptyWorld returns a world without processes. The stream argument selects one
// of the seed's random sequences.
func emptyWorld(o Options, stream uint64) *world {
	if o.New == nil {
		o.New = func(id gossip.Identity, s gossip.Settings, seed uint64) Machine { return gossip.New(id, s, seed) }
	}
	return &world{
		run: newRun(o, stream), settings: gossip.DefaultSettings(),
		ids: map[string]*process{}, claims: map[uint64][]claim{}, forks: map[primaryTerm]int64{},
	}
}

// newWorld returns a world without processes, with random settings.
func newWorld(o Options) *world {
	w := emptyWorld(o, 0x5e115)
	w.settings.TimeoutMillis = int64(1000 * (1 + w.random.IntN(5)))
	w.settings.FullCoverage = w.random.IntN(4) > 0
	w.settings.ReplicaMigration = w.random.IntN(4) > 0
	w.latency = time.Duration(100+w.random.IntN(900)) * time.Microsecond
	switch w.random.IntN(10) {
	case 0, 1:
		w.latency *= 50 // nodes are in different cities
	case 2:
		w.latency *= 150 // nodes are on different continents
		w.settings.TimeoutMillis = max(w.settings.TimeoutMillis, 3000)
	}
	return w
}

// addProcess adds a process that has not started yet.
func (w *world) addProcess() *process {
	i := len(w.processes)
	id := w.newID()
	p := &process{world: w, index: i, host: fmt.Sprintf("10.0.%d.%d", i/250, 1+i%250)}
	p.identity = gossip.Identity{ID: id, Port: 6379, BusPort: 16379}
	p.clock = clock{aheadMillis: w.random.Int64N(2000) - 1000, speed: w.random.Int64N(400) - 200}
	w.processes = append(w.processes, p)
	w.nodeIDs = append(w.nodeIDs, p.identity.ID)
	w.ids[p.identity.ID] = p
	return p
}

func (w *world) newID() string {
	id := make([]byte, 40)
	for i := range id {
		id[i] = "0123456789abcdef"[w.random.IntN(16)]
	}
	return string(id)
}

func (w *world) timeout() time.Duration {
	return time.Duration(w.settings.TimeoutMillis) * time.Millisecond
}

// pass advances the virtual time; see run.advance.
func (w *world) pass(most, every time.Duration, enough func() bool) bool {
	return w.advance(most, every, w.happen, enough)
}

func (w *world) happen(e event) {
	switch e.kind {
	case ticks:
		if e.life == e.process.life {
			e.process.happen(e)
		}
	case wakes:
		if e.life == e.process.life && e.process.asleep && e.at == e.process.until {
			e.process.wake()
		}
	case knocks:
		w.knock(e)
	case arrives:
		w.arrive(e)
	case retries:
		w.retry(e)
	default:
		e.process.happen(e)
	}
}
