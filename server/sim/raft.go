// The files raft*.go test package raft; the other files test package gossip.
// Both use the same virtual time, but different networks. The nodes of package
// gossip rely on TCP's in-order delivery. The machine of package raft accepts
// messages in any order.
//
// First, the nodes join one cluster. Then come several rounds of faults and
// admin commands. After each round, all nodes must agree again. These are the
// faults: messages are late, overtake each other, arrive twice or never.
// Partitions hold back messages in one or both directions. Nodes are killed,
// even while they store a decision, and start again from their disk. Processes
// are suspended for a while. Clocks run at different speeds. Replicas lag. One
// round troubles a single shard (raft_shards.go): its primary restarts with an
// intact, an old or an empty folder, cannot write its files, or loses its link to
// the leader. The last rounds have the faults of operators (raft_operators.go).
//
// Only one run is possible at a time, because it replaces crypto/rand.Reader,
// from which go.etcd.io/raft gets random numbers.

package sim

import (
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// raftWorld is the state of a run of package raft.
type raftWorld struct {
	run
	processes  []*raftProcess
	settings   raft.Settings          // what each process begins with
	cluster    string                 // id of the cluster
	lossy      int                    // messages lost, per thousand
	fullDisks  int                    // decisions whose first write finds the disk full, per thousand
	twice      int                    // messages delivered twice, per thousand
	blocked    [][]bool               // blocked[from][to]: messages in this direction are lost
	parted     bool                   // there was a partition since the cluster last settled
	voters     []string               // ids of the nodes that were voters when the cluster last settled
	reported   map[uint64]bool        // ids of the commands whose proposer got an answer
	states     map[uint64]*raft.State // the state after each decision, by number, without Answers
	latest     *raft.State
	leaderless *leaderless     // set when the leader was lost; nil: all remaining nodes follow a leader
	terms      map[uint64]bool // terms that had a leader
}

// source replaces the random source of go.etcd.io/raft, so that a seed
// determines the whole run.
type source struct{ random *mathrand.Rand }

func (s source) Read(into []byte) (int, error) {
	for i := range into {
		into[i] = byte(s.random.Uint32())
	}
	return len(into), nil
}

// running is locked during a run, because runs replace rand.Reader.
var running sync.Mutex

// RunRaft simulates a cluster with the given options, and returns the result.
func RunRaft(o Options) (result Result) {
	running.Lock()
	defer running.Unlock()
	w := &raftWorld{run: newRun(o, 0xa11), reported: map[uint64]bool{}, states: map[uint64]*raft.State{}, terms: map[uint64]bool{}}
	before := rand.Reader
	rand.Reader = source{mathrand.New(mathrand.NewPCG(o.Seed, 1))}
	defer func() {
		rand.Reader = before
		if reason := recover(); reason != nil {
			w.fail("a step panics: %v\n%s", reason, debug.Stack())
		}
		w.result.Elections = len(w.terms)
		result = w.end(w.transcript)
	}()
	w.play()
	return
}

// fail records a broken invariant, and ends the run.
func (w *raftWorld) fail(format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{At: w.now, Text: w.shorten(fmt.Sprintf(format, args...))}
		w.say(nil, "BROKEN: %s", w.violation.Text)
	}
}

// transcript returns all recorded events.
func (w *raftWorld) transcript() string {
	var b strings.Builder
	b.WriteString(w.heading(w.timeout()))
	for _, e := range w.events {
		fmt.Fprintf(&b, "%9.3f  %-4s %s\n", e.at.Seconds(), e.who, e.text)
	}
	return b.String()
}

// after schedules a call of the given function once d has elapsed.
func (w *raftWorld) after(d time.Duration, do func()) {
	w.queue.add(event{at: w.now + max(d, 0), do: do})
}

// pass advances the virtual time; see run.advance.
func (w *raftWorld) pass(most time.Duration, enough func() bool) bool {
	return w.advance(most, 100*time.Millisecond, func(e event) { e.do() }, func() bool {
		w.noteSuccession()
		return enough != nil && enough()
	})
}

func (w *raftWorld) timeout() time.Duration {
	return time.Duration(w.settings.TimeoutMillis) * time.Millisecond
}

// slots is the number of slots of the simulated clusters.
const slots = slot.MinCount

// play carries out the run: it forms a cluster, and then causes rounds of
// faults.
func (w *raftWorld) play() {
	w.settings = raft.Settings{TimeoutMillis: int64(1000 * (1 + w.random.IntN(5))), ValidityFactor: 10}
	w.latency = time.Duration(100+w.random.IntN(2000)) * time.Microsecond
	nodes := w.options.Nodes
	if nodes == 0 {
		nodes = 1 + w.random.IntN(8)
	}
	for range nodes {
		w.add()
	}
	w.processes[0].begin(nil)
	w.cluster = w.processes[0].machine.Cluster()
	for _, p := range w.processes[1:] {
		p.begin(w.processes[0])
	}
	if !w.settle() {
		return
	}
	if w.options.faults != nil {
		w.options.faults(w)
		return
	}
	if !w.arrange() {
		return
	}
	for range 2 + w.random.IntN(3) {
		switch w.random.IntN(4) {
		case 0:
			w.lose()
		case 1:
			w.operate()
		default:
			w.storm()
		}
		if !w.settle() {
			return
		}
	}
	w.troubleShard()
	if !w.settle() {
		return
	}
	for range 1 + w.random.IntN(2) {
		w.mistreat()
		if !w.settle() {
			return
		}
	}
}

// arrange distributes the slots and makes some nodes replicas. It reports
// whether the cluster settles.
func (w *raftWorld) arrange() bool {
	primaries := max(1, len(w.processes)-w.random.IntN(len(w.processes)/2+1))
	var wanted []raft.Allocation
	for i := range primaries {
		first, after := int(slots)*i/primaries, int(slots)*(i+1)/primaries
		wanted = append(wanted, raft.Allocation{Node: w.processes[i].id(), Slots: slot.Range{First: slot.Slot(first), Last: slot.Slot(after - 1)}})
	}
	w.processes[0].propose(&raft.Command{Allocate: &raft.Allocate{Wanted: wanted}})
	for i, p := range w.processes[primaries:] {
		p.propose(&raft.Command{Replicate: &raft.Replicate{Node: p.id(), Of: w.processes[i%primaries].id()}})
	}
	return w.settle()
}
