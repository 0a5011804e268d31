package sim

import (
	"maps"
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
)

// process is a simulated node: a machine, and the parts of a server that the
// machine needs.
type process struct {
	world    *world
	index    int
	identity gossip.Identity
	host     string
	machine  Machine // nil: the process is not running
	life     int     // number of times that the process has ended
	hostDown bool    // the host has no power or no network, so nothing at its address answers
	ports    map[gossip.Link]port
	clock    clock
	tickAt   time.Duration // when the machine's next tick is due
	writes   writes
	hasKeys  func(slot.Slot) bool

	disk    *gossip.File // the file that the process reads when it starts
	backup  *gossip.File // an earlier version of disk
	writing *gossip.File // the file that is being saved; nil: no save is in progress
	effects gossip.Effects
	killAt  killPoint

	asleep bool          // the process is suspended, or waits for its disk
	until  time.Duration // when the process resumes
	inbox  []event       // events that wait while the process is suspended

	claim          claim  // the slots that the process serves as a primary
	announcedEpoch uint64 // the highest epoch that the process has sent
	votes          map[uint64]*process
}

// killPoint says where a process is killed the next time that it saves its
// file.
type killPoint uint8

const (
	notKilled killPoint = iota
	beforeSave
	afterSave
	halfSent
	killPoints
)

// clock is a node's own clock. It may drift, and an operator may set it forward
// or back.
type clock struct {
	aheadMillis int64
	speed       int64 // drift, in parts per million
}

// startMillis is the Unix time at which every run begins.
const startMillis = 1_800_000_000_000

func (c clock) millis(now time.Duration) int64 {
	elapsed := now.Microseconds()
	return startMillis + c.aheadMillis + (elapsed+elapsed/1000*c.speed/1000)/1000
}

// local returns the state of the node that the machine needs for a step.
func (p *process) local() gossip.Local {
	now := p.world.now
	p.catchUp()
	l := gossip.Local{NowMillis: p.clock.millis(now), Offset: p.writes.offset, HasKeys: p.hasKeys}
	if p.writes.of != nil {
		l.Linked = p.writes.linked()
		l.AgeMillis = (now - p.writes.heard).Milliseconds()
	}
	return l
}

// start starts the process from the file on its disk.
func (p *process) start() {
	w := p.world
	p.hostDown = false
	p.ports = map[gossip.Link]port{}
	p.machine = w.options.New(p.identity, w.settings, w.random.Uint64())
	if err := p.restore(); err != nil {
		w.fail(RestartsFromDisk, []*process{p}, "%s cannot read what it saved: %v", p, err)
		return
	}
	p.writes.begin(p)
	p.observe()
	p.tickAt = never
	p.tickIn(w.upTo(clockTick))
}

// tickIn schedules the machine's next tick after the given delay, unless an
// earlier tick is scheduled.
func (p *process) tickIn(rest time.Duration) {
	if at := p.world.now + rest; p.tickAt == never || at < p.tickAt {
		p.tickAt = at
		p.world.queue.add(event{at: at, kind: ticks, life: p.life, process: p})
	}
}

// restore loads the machine's state from the file on the disk.
func (p *process) restore() error {
	file := p.disk
	if file == nil {
		return nil
	}
	if !p.world.noRestarts {
		var err error
		if file, err = gossip.ParseFile(file.Append(nil)); err != nil {
			return err
		}
	}
	return p.machine.Restore(file)
}

// kill ends the process. If hostDown is true, the host stops as well, so that it
// does not close the connections.
func (p *process) kill(hostDown bool) {
	w := p.world
	w.catchUp()
	if p.writing != nil && w.random.IntN(2) == 0 {
		p.disk = p.writing
	}
	for _, link := range slices.Sorted(maps.Keys(p.ports)) {
		if at := p.ports[link]; !hostDown {
			w.send(at.conn, at.side, nil)
		}
	}
	p.machine, p.ports, p.hostDown = nil, nil, hostDown
	p.life++
	p.asleep, p.inbox, p.writing, p.effects, p.killAt = false, nil, nil, gossip.Effects{}, notKilled
	p.writes.accepting, p.claim = false, claim{}
}

// sleep suspends the process for a while. Incoming messages are queued.
func (p *process) sleep(d time.Duration) {
	p.world.catchUp()
	p.asleep, p.until = true, p.world.now+d
	p.world.queue.add(event{at: p.until, kind: wakes, life: p.life, process: p})
}

// wake resumes the process and handles its queued events.
func (p *process) wake() {
	p.writes.asOf = p.world.now // it has accepted no writes while it was suspended
	p.asleep = false
	if p.writing != nil {
		p.disk, p.writing = p.writing, nil
		effects := p.effects
		p.effects = gossip.Effects{}
		p.carryOut(effects)
	}
	waiting := p.inbox
	p.inbox = nil
	for _, e := range waiting {
		if p.world.violation != nil {
			return
		}
		p.happen(e)
	}
}

// happen handles an event of the process. If the process is suspended, the
// event is queued.
func (p *process) happen(e event) {
	if p.machine == nil || e.conn != nil && e.conn.ends[e.side].life != p.life {
		return
	}
	if p.asleep {
		p.inbox = append(p.inbox, e)
		return
	}
	if e.conn == nil {
		if e.at == p.tickAt { // otherwise an earlier tick has replaced this one
			p.tickAt = never
			p.machine.Tick(p.local())
			p.finish()
		}
		return
	}
	here, there := &e.conn.ends[e.side], &e.conn.ends[1-e.side]
	if e.kind == knocks {
		here.link = p.machine.Accepted(p.local(), there.process.host, p.host)
		here.known = true
		p.ports[here.link] = port{e.conn, e.side}
		p.finish()
		return
	}
	if !here.known {
		return // the process has closed the link
	}
	switch {
	case e.kind == connects:
		p.machine.Linked(p.local(), here.link, p.host)
	case e.kind == breaks || e.message == nil:
		here.known = false
		delete(p.ports, here.link)
		p.machine.Unlinked(p.local(), here.link)
	default:
		p.world.result.Messages++
		p.world.bytes += busBytes(e.message)
		p.world.recordMessage(p, there.process, e.message)
		p.machine.Receive(p.local(), here.link, e.message)
	}
	p.finish()
}

// finish saves the machine's file if necessary, and carries out the machine's
// effects after a step.
func (p *process) finish() {
	effects := p.machine.Take()
	rest := time.Duration(p.machine.NextTickMillis()) * time.Millisecond
	p.tickIn(rest - rest/1000*time.Duration(p.clock.speed)/1000)
	if !effects.Save || p.world.noRestarts {
		p.carryOut(effects)
		return
	}
	w := p.world
	file := p.machine.File()
	if p.killAt == beforeSave {
		w.say(p, "is killed before it has saved")
		p.kill(false)
		return
	}
	if w.slowDisks > 0 && w.random.IntN(1000) < w.slowDisks {
		p.writing, p.effects = file, effects
		p.sleep(w.upTo(w.timeout()))
		return
	}
	p.disk = file
	switch p.killAt {
	case afterSave:
		w.say(p, "is killed after it has saved")
		p.kill(false)
		return
	case halfSent:
		effects.Send = effects.Send[:len(effects.Send)/2]
		p.carryOut(effects)
		w.say(p, "is killed after it has sent half of its messages")
		p.kill(false)
		return
	}
	p.carryOut(effects)
}

// carryOut carries out the effects of a machine's step.
func (p *process) carryOut(e gossip.Effects) {
	w := p.world
	for _, note := range e.Notes {
		w.say(p, "%s", note)
	}
	if e.Follow != nil {
		p.follow(*e.Follow)
	}
	if e.PauseMillis != 0 {
		p.catchUp()
		p.writes.pausedUntil = w.now + time.Duration(e.PauseMillis)*time.Millisecond
	}
	if e.Changed {
		p.observe()
	}
	for _, link := range e.Close {
		if at, known := p.ports[link]; known {
			at.conn.ends[at.side].known = false
			delete(p.ports, link)
			w.send(at.conn, at.side, nil)
		}
	}
	for _, d := range e.Dial {
		w.dial(p, d)
	}
	for _, s := range e.Send {
		if at, known := p.ports[s.Link]; known {
			p.checkSent(at.conn.ends[1-at.side].process, s.Message)
			w.send(at.conn, at.side, s.Message)
		}
	}
}

// String returns the process's name in transcripts.
func (p *process) String() string { return processName(p.index) }
