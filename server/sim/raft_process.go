package sim

import (
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// raftProcess is a simulated node: a machine, and the parts of a server that
// the machine needs.
type raftProcess struct {
	world    *raftWorld
	index    int
	self     raft.Node
	host     string // where the process is; self.Host is the same, or "" if it announces none
	outside  bool   // the process is not meant to be a member
	settings raft.Settings
	number   uint64       // see raft.Number
	contact  *raftProcess // the node through which this one joins a cluster; nil: it founds a new cluster

	machine   *raft.Machine // nil: the process is not running
	life      int           // number of times that the process has ended
	asleep    bool
	sleeps    int        // number of times that the process was suspended
	writing   *raft.Disk // data that cannot be stored because the disk is full; nil: no write is pending
	inbox     []func()   // steps that wait while the process is suspended or its disk is full
	tickAt    time.Duration
	tickDue   int64       // tickAt by the process's clock
	killAfter int         // number of decisions to store until the process is killed; 0: it is not killed
	checked   *raft.State // the last state that checkSameState has checked

	speed    int64 // clock drift, in parts per million
	disk     raft.Disk
	data     data
	begun    map[string]bool // names of the moves that the process has started
	held     map[slot.Slot]string
	heldFor  uint64            // see raft.Copy
	proposed map[uint64]string // unanswered commands, by id
}

func (w *raftWorld) add() *raftProcess {
	i := len(w.processes)
	p := &raftProcess{world: w, index: i, speed: w.random.Int64N(9000) - 4500}
	p.self = raft.Node{ID: w.newID(), Port: 6379, BusPort: 16379}
	p.settings = w.settings
	p.data.appendOnly = i%3 == 2
	p.moveTo(fmt.Sprintf("10.0.0.%d", i+1))
	p.number = raft.Number(p.self.ID)
	w.processes, w.nodeIDs = append(w.processes, p), append(w.nodeIDs, p.id())
	for j := range w.blocked {
		w.blocked[j] = append(w.blocked[j], false)
	}
	w.blocked = append(w.blocked, make([]bool, i+1))
	return p
}

// moveTo sets the host of a process. Every second process announces it.
func (p *raftProcess) moveTo(host string) {
	p.host = host
	if p.index%2 == 1 {
		p.self.Host = host
	}
}

// bus returns the address of the process's cluster bus.
func (p *raftProcess) bus() string { return p.host + ":16379" }

// configure passes the process's settings to its machine.
func (p *raftProcess) configure() {
	p.step(p.life, func() { p.machine.Configure(p.settings) })
}

func (w *raftWorld) newID() string {
	return fmt.Sprintf("%016x%024x", w.random.Uint64()|1, w.random.Uint64())
}

// String returns the process's name in transcripts.
func (p *raftProcess) String() string { return processName(p.index) }

func (p *raftProcess) id() string { return p.self.ID }

// begin starts a new node, which joins the cluster of contact. If contact is
// nil, the node founds a new cluster.
func (p *raftProcess) begin(contact *raftProcess) {
	p.contact = contact
	if contact == nil {
		p.disk = raft.Begin(p.world.newID(), slots, p.settings, p.self)
	}
	p.start()
}

// start starts the process from the data on its disk. Without an append-only file,
// it may have lost its keys.
func (p *raftProcess) start() { p.startWith(p.world.random.IntN(2) == 0 && !p.data.appendOnly) }

// startWith is like start. The process has no keys if blank is true.
func (p *raftProcess) startWith(blank bool) {
	machine, err := raft.New(p.self, p.settings, p.disk)
	if err != nil {
		p.world.fail("%s cannot read what it has stored: %v", p, err)
		return
	}
	if p.disk.Snapshot == nil {
		machine.Join(p.contact.bus())
	}
	p.machine, p.begun, p.held, p.heldFor, p.proposed = machine, map[string]bool{}, map[slot.Slot]string{}, 0, map[uint64]string{}
	p.load(blank)
	p.tickAt = 0
	machine.Start(p.local())
	p.finish()
}

// kill ends the process.
func (p *raftProcess) kill() {
	p.catchUp()
	p.machine, p.asleep, p.writing, p.inbox, p.killAfter = nil, false, nil, nil, 0
	p.life++
}

// sleep suspends the process for a while.
func (p *raftProcess) sleep(d time.Duration) {
	p.catchUp()
	p.asleep = true
	p.sleeps++
	life, pause := p.life, p.sleeps
	p.world.after(d, func() {
		if p.life != life || !p.asleep || p.sleeps != pause {
			return
		}
		p.asleep, p.data.asOf = false, p.world.now // it has accepted no writes while it was suspended
		p.takeSteps()
	})
}

// takeSteps runs the queued steps.
func (p *raftProcess) takeSteps() {
	life, inbox := p.life, p.inbox
	p.inbox = nil
	for _, do := range inbox {
		p.step(life, do)
	}
}

// fillDisk makes the disk full for a while, so that the data cannot be stored.
// Meanwhile the machine is blocked, but the node still serves clients as long
// as it has a lease.
func (p *raftProcess) fillDisk(d raft.Disk) {
	length := p.world.upTo(2 * p.world.timeout())
	p.world.say(p, "has a full disk for %v", length)
	p.writing = &d
	life := p.life
	p.world.after(length, func() {
		if p.life == life {
			p.emptyDisk()
		}
	})
}

// emptyDisk makes room on a full disk, and lets the machine continue.
func (p *raftProcess) emptyDisk() {
	if p.writing == nil {
		return
	}
	p.store(*p.writing)
	p.writing = nil
	p.inbox = slices.Insert(p.inbox, 0, p.carryOut)
	if !p.asleep {
		p.takeSteps()
	}
}

// nanos returns the process's monotonic clock.
func (p *raftProcess) nanos() int64 {
	now := int64(p.world.now) + int64(time.Second)
	return now + now/1_000_000*p.speed
}

func (p *raftProcess) local() raft.Local {
	p.catchUp()
	return raft.Local{NowMillis: p.world.now.Milliseconds(), Nanos: p.nanos(), Copy: p.report()}
}

// step runs a step of the machine, or queues it while the process is suspended.
// It does nothing if the process has ended in the meantime, so that p.life
// differs from the given value.
func (p *raftProcess) step(life int, do func()) {
	switch {
	case p.life != life || p.machine == nil || p.world.violation != nil:
	case p.asleep, p.writing != nil:
		p.inbox = append(p.inbox, do)
	default:
		do()
		if p.machine != nil && p.life == life {
			p.finish()
		}
	}
}

// later runs a step of the machine after a delay of d, unless the process has
// ended by then.
func (p *raftProcess) later(d time.Duration, do func()) {
	life := p.life
	p.world.after(d, func() { p.step(life, do) })
}

// finish stores the data of the last step, carries out its effects, and
// schedules the next tick.
func (p *raftProcess) finish() {
	w := p.world
	for {
		disk, early, more := p.machine.Take()
		if !more {
			break
		}
		for _, l := range early {
			w.send(p, l)
		}
		if p.killAfter > 0 && len(disk.Entries) > 0 {
			p.killAfter--
			if p.killAfter == 0 {
				if w.random.IntN(2) == 0 {
					p.store(disk)
				}
				w.say(p, "is killed while it stores a decision")
				p.kill()
				return
			}
		}
		if w.fullDisks > 0 && len(disk.Entries) > 0 && w.random.IntN(1000) < w.fullDisks {
			p.fillDisk(disk)
			return
		}
		p.store(disk)
		p.carryOut()
		if w.violation != nil {
			return
		}
	}
	if s := p.machine.Compact(); s != nil {
		p.disk.Snapshot = s
		p.dropEntries(func(e *pb.Entry) bool { return e.GetIndex() <= s.GetMetadata().GetIndex() })
	}
	if due := p.machine.NextTick(); p.tickAt <= w.now || due < p.tickDue { // a shorter timeout brings the tick forward
		next := time.Duration(due-p.nanos()) + time.Microsecond
		p.tickAt, p.tickDue = w.now+max(next, time.Microsecond), due
		p.later(p.tickAt-w.now, func() { p.machine.Tick(p.local()) })
	}
}

// carryOut carries out the machine's effects once its data is on disk.
func (p *raftProcess) carryOut() {
	w := p.world
	e := p.machine.Done()
	for _, note := range e.Notes {
		w.say(p, "%s", note)
	}
	if e.Fatal != nil {
		w.fail("%s ends: %v", p, e.Fatal)
		return
	}
	for _, l := range e.Send {
		w.send(p, l)
	}
	p.recordAnswers(e.Answers)
	if e.Changed {
		p.observe()
		if leader, term := p.machine.Leader(); leader == p.id() {
			w.terms[term] = true
		}
	}
}

// store adds data to the disk, as plane.File does.
func (p *raftProcess) store(d raft.Disk) {
	if d.Hard != nil {
		p.disk.Hard = d.Hard
	}
	if d.Snapshot != nil {
		p.disk.Snapshot, p.disk.Entries = d.Snapshot, nil
	}
	if len(d.Entries) > 0 {
		p.dropEntries(func(e *pb.Entry) bool { return e.GetIndex() >= d.Entries[0].GetIndex() })
		p.disk.Entries = append(p.disk.Entries, d.Entries...)
	}
}

// dropEntries removes entries from the disk. It changes a copy of the list,
// because the machine may still use it.
func (p *raftProcess) dropEntries(drop func(e *pb.Entry) bool) {
	p.disk.Entries = slices.DeleteFunc(slices.Clone(p.disk.Entries), drop)
}

// propose proposes a command, and records it until the answer arrives.
func (p *raftProcess) propose(c *raft.Command) {
	p.step(p.life, func() {
		c.ID = p.world.random.Uint64()
		p.proposed[c.ID] = string(c.Encode()[1:])
		p.machine.Propose(p.local(), c)
	})
}

// recordAnswers records the answers to this process's commands. The state must
// contain these decisions from then on.
func (p *raftProcess) recordAnswers(answers []raft.Answer) {
	for _, a := range answers {
		text, own := p.proposed[a.Command]
		if !own {
			continue
		}
		delete(p.proposed, a.Command)
		p.world.result.Decisions++
		p.world.reported[a.Command] = true
		if a.Refusal != nil {
			text += ": " + a.Refusal.Text
		}
		p.world.say(p, "hears that the cluster has decided %s", text)
	}
}

func (w *raftWorld) byID(id string) *raftProcess {
	if i := slices.Index(w.nodeIDs, id); i >= 0 {
		return w.processes[i]
	}
	return nil
}
