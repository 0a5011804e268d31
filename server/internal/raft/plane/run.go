package plane

import (
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"slotbench/internal/base/await"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
)

// inbox is the queue of steps for the machine.
type inbox struct {
	mu    sync.Mutex
	steps []func(raft.Local)
	woken chan struct{} // wakes Plane.run; holds at most one token
}

// maxSteps limits the queue of steps. Beyond that limit, messages from other
// nodes are dropped, and Raft retransmits them.
const maxSteps = 10_000

func (b *inbox) add(step func(raft.Local)) { b.addUnlessFull(step, math.MaxInt) }

func (b *inbox) addUnlessFull(step func(raft.Local), most int) {
	b.mu.Lock()
	if len(b.steps) < most {
		b.steps = append(b.steps, step)
	}
	b.mu.Unlock()
	wake(b.woken)
}

func (b *inbox) take() []func(raft.Local) {
	b.mu.Lock()
	defer b.mu.Unlock()
	steps := b.steps
	b.steps = nil
	return steps
}

// local returns the state of this node that the machine needs for a step.
func (p *Plane) local() raft.Local {
	offset, linked, age := p.config.Node.Replication()
	password, _ := p.config.Node.Passwords()
	l := raft.Local{NowMillis: p.config.Node.NowMillis(), Nanos: p.clock(time.Now()),
		Copy: raft.Copy{Offset: offset, Complete: linked || age < neverMillis, AgeMillis: age, HeldFor: p.heldFor.Load(),
			Loading: !p.loaded.Load(), Keys: store.Keys(p.config.Store) > 0, NoFailover: p.settings.Load().NoFailover,
			Password: password != ""}}
	l.History, l.Unwritable, l.Warnings = p.config.Node.Data()
	if file := p.file.Load(); file != nil { // read after p.loaded, which is set later
		l.History = file.position
		l.AppendOnly = file.appendOnly
		if !file.appendOnly {
			l.Snapshot = true
			l.SnapshotOffset = file.position.Offset
		}
	}
	return l
}

// neverMillis is a duration longer than any server's uptime. If the last data
// from the primary are older than that, the node has never had a complete copy.
const neverMillis = 10 * 365 * 24 * 3600 * 1000

// run carries out the steps in the queue and the machine's ticks, until the
// plane is closed.
func (p *Plane) run() {
	defer func() {
		switch reason := recover().(type) {
		case nil:
		case raft.Contradiction:
			p.fail(reason)
		default:
			panic(reason)
		}
	}()
	p.machine.Start(p.local())
	p.tell(nil)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for p.finish() {
		timer.Reset(time.Duration(p.machine.NextTick() - p.clock(time.Now())))
		select {
		case <-p.ctx.Done():
			return
		case <-timer.C:
			p.machine.Tick(p.local())
		case <-p.inbox.woken:
			local := p.local()
			for _, step := range p.inbox.take() {
				step(local)
			}
		}
		if p.view.Load() != nil && !p.leased(time.Now()) && p.Map().Serves() {
			wake(p.news.woken)
		}
	}
}

// finish stores the changes that the last steps have made, and then carries out
// their effects. It returns false if the node must stop.
func (p *Plane) finish() bool {
	changed := false
	var answers []raft.Answer
	for {
		disk, early, more := p.machine.Take()
		if !more {
			break
		}
		for _, l := range early {
			p.post(l)
		}
		if !p.store(func() error { return p.config.File.Store(disk) }) {
			return false
		}
		e := p.machine.Done()
		for _, note := range e.Notes {
			p.config.Log.Info(note)
		}
		if e.Fatal != nil {
			p.fail(e.Fatal)
			return false
		}
		for _, l := range e.Send {
			p.post(l)
		}
		if e.Found {
			p.inbox.add(p.found)
		}
		changed = changed || e.Changed
		answers = append(answers, e.Answers...)
	}
	if s := p.machine.Compact(); s != nil && !p.store(func() error { return p.config.File.Compact(s) }) {
		return false
	}
	if at := p.machine.Position(); at != *p.position.Load() {
		p.position.Store(&at)
	}
	if changed || len(answers) > 0 {
		p.tell(answers)
	}
	return true
}

// fail stops the node, because the machine cannot go on with its log.
func (p *Plane) fail(cause error) {
	p.until.Store(0)
	p.config.Node.Fail(p.config.File.explain(cause))
}

// fullPause is the interval at which a node with a full disk tries to write
// again.
const fullPause = time.Second

// diskFull is the reason why a node with a full disk serves no clients.
const diskFull = "the disk of this node is full, so it takes no part in the cluster until there is room"

// store calls change to update the file, and retries while the disk is full.
// Meanwhile, the node answers no other node, so that the cluster does not rely
// on it. store returns false if the node must stop.
func (p *Plane) store(change func() error) bool {
	for {
		err := change()
		switch {
		case err == nil:
			if p.full.Swap(false) {
				p.config.Log.Info("the disk has room again, so this node takes part in the cluster")
			}
			return true
		case !isFull(err):
			p.config.Node.Fail(err)
			return false
		case !p.full.Swap(true):
			p.config.Log.Error(diskFull, "error", err)
			wake(p.news.woken)
		}
		if await.Pause(p.ctx, fullPause) != nil {
			return false
		}
	}
}

// isFull reports whether an error means that the disk is full. bbolt returns
// some of these errors only as text.
func isFull(err error) bool {
	for _, full := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT} {
		if errors.Is(err, full) || strings.Contains(err.Error(), full.Error()) {
			return true
		}
	}
	return false
}

// post sends a letter to another node.
func (p *Plane) post(l raft.Letter) {
	addr := l.Addr
	if addr == "" {
		addr = p.machine.Addr(l.To)
	}
	p.links.send(l.To, addr, encodeMessage(l.Message), l.Raft != nil && l.Raft.GetType() == pb.MsgSnap)
}

// receive handles a message from another node. It drops those for a retired number:
// their cluster no longer expects a member here, so they must not claim this node.
func (p *Plane) receive(m raft.Message) {
	p.inbox.addUnlessFull(func(l raft.Local) {
		if slices.Contains(p.retired, m.For) {
			return
		}
		p.resumeJoin(m)
		p.machine.Receive(l, m)
	}, maxSteps)
}

// redial connects to a node again, if it is a member.
func (p *Plane) redial(to uint64) {
	p.inbox.addUnlessFull(func(raft.Local) {
		if p.machine.Knows(to) {
			p.links.reach(to, p.machine.Addr(to))
		}
	}, maxSteps)
}

// lost records that a message to a node was not sent. to is 0 if only the node's
// address is known.
func (p *Plane) lost(to uint64, snapshot bool) {
	if to != 0 {
		p.inbox.add(func(l raft.Local) { p.machine.Lost(l, to, snapshot) })
	}
}

// sent records that a snapshot was sent to a node.
func (p *Plane) sent(to uint64) {
	p.inbox.add(func(l raft.Local) { p.machine.SnapshotSent(l, to) })
}

// status is a copy of the machine's state after a step. It never changes.
type status struct {
	life             int64       // the Plane.life during that step
	state            *raft.State // nil: the node has no state yet
	leader           string
	term             uint64
	voters, learners []string
	fault            string // why the node must serve no clients, or ""
	refused          bool   // see raft.Machine.Refused
	exposed          bool   // see raft.Machine.Exposed
	until            int64  // end of the lease, on the monotonic clock; see Plane.clock
	offsets          []int64
	warnings         []raft.Warning
	heardMillis      int64 // Unix time of the step
}

// news passes the latest status and all answers from Plane.run to Plane.act.
type news struct {
	mu      sync.Mutex
	latest  *status // nil: Plane.act has taken it already
	answers []raft.Answer
	woken   chan struct{} // wakes Plane.act; holds at most one token
}

// wake puts a token into a channel, unless it holds one already.
func wake(woken chan<- struct{}) {
	select {
	case woken <- struct{}{}:
	default:
	}
}

// tell passes the machine's current state and answers to p.act.
func (p *Plane) tell(answers []raft.Answer) {
	s := &status{life: p.life.Load(), state: p.machine.State(), fault: p.machine.Fault(), until: p.machine.Lease(), offsets: p.machine.Offsets(),
		heardMillis: p.config.Node.NowMillis()}
	s.refused, s.exposed = p.machine.Refused(), p.machine.Exposed()
	s.warnings = p.machine.Warnings()
	p.links.introduce(*p.self.Load(), p.machine.Cluster())
	s.leader, s.term = p.machine.Leader()
	s.voters, s.learners = p.machine.Members()
	p.news.mu.Lock()
	p.news.latest = s
	p.news.answers = append(p.news.answers, answers...)
	p.news.mu.Unlock()
	wake(p.news.woken)
}

func (n *news) take() (latest *status, answers []raft.Answer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	latest, answers = n.latest, n.answers
	n.latest, n.answers = nil, nil
	return latest, answers
}
