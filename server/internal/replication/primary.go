package replication

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// Snapshot writes the node's data to w as an RDB file, as they are at a single
// moment. At that moment, while nothing can change, it calls atMoment.
type Snapshot func(ctx context.Context, w io.Writer, atMoment func()) error

// PrimaryConfig holds the parts of the node that a Primary needs.
type PrimaryConfig struct {
	Journal  *journal.Log
	Snapshot Snapshot
	Dir      string // folder for temporary files with snapshots
	// Moment calls the given function while no data can change.
	Moment func(ctx context.Context, do func()) error
	// Record starts or stops recording the node's changes in the journal. It is
	// called from within Moment.
	Record func(on bool)
	// OnAppend is called when the journal contains new bytes that no command has
	// added, such as a PING.
	OnAppend func()
	// Follows reports whether the node is a replica itself. Nil means that it
	// never is.
	Follows func() bool
	// Held reports whether writes are held back for a manual failover. Then
	// nothing may be added to the journal, because the replica waits for
	// exactly the final offset that it has received. Nil means that this never
	// happens.
	Held func() bool
	// OnTooFew is called when the number of up-to-date replicas becomes too
	// small for writes (true), or large enough again (false).
	OnTooFew func(tooFew bool)
	// OnRename is called when the history has got a new id, before the journal has
	// changes under it. It must take no lock, and may be nil.
	OnRename func()
	// Lasting means that a history never ends for lack of replicas, so that the data
	// can always be compared with those of a replica that returns.
	Lasting   bool
	Settings  func() PrimarySettings
	NowMillis func() int64 // Unix time
	Log       *slog.Logger
}

// Primary serves the replicas of a node.
type Primary struct {
	config PrimaryConfig
	due    chan struct{} // makes Run check for due work before the next tick

	mu         sync.Mutex
	roster     roster
	deliveries map[int64]*delivery // by the id of the replica's connection
	lineage    lineage
	quiet      quiet
	kept       bool // the journal has recorded all changes since lineage was set
	isReplica  bool // the node is a replica, and the changes come from its primary
	transfer   *transfer
	tooFew     bool
	askedAt    int64 // end of the journal after the last request for acknowledgements
	full       int64 // number of full syncs
	partial    int64
	refused    int64 // number of partial sync requests that fell back to a full sync
}

var _ command.Replication = (*Primary)(nil)

// NewPrimary returns a Primary without replicas. Run must be running before the
// first replica connects.
func NewPrimary(config PrimaryConfig) *Primary {
	return &Primary{config: config, due: make(chan struct{}, 1),
		deliveries: make(map[int64]*delivery), lineage: lineage{id: slot.NewID()}}
}

// tickMillis is the interval between checks for due work.
const tickMillis = 1000

// Run does the work that is due for the replicas, until ctx ends.
func (p *Primary) Run(ctx context.Context) {
	var snapshots sync.WaitGroup
	defer snapshots.Wait()
	tick := time.NewTimer(0)
	defer tick.Stop()
	for {
		if due := p.step(ctx); len(due.sync) > 0 {
			snapshots.Go(func() { p.synchronise(ctx, due) })
		}
		tick.Reset(journal.UntilBeat(time.Now(), tickMillis*time.Millisecond))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-p.due:
		}
	}
}

// wakeRun makes Run check for due work at once.
func (p *Primary) wakeRun() {
	select {
	case p.due <- struct{}{}:
	default: // Run has been woken already
	}
}

var pingCommand = resp.AppendCommand(nil, "PING")

// step does the work that is due. It sends no snapshots itself; the returned
// tasks list the replicas that need one.
func (p *Primary) step(ctx context.Context) tasks {
	now := p.config.NowMillis()
	p.mu.Lock()
	settings := p.config.Settings()
	if p.kept {
		p.config.Journal.Keep(settings.BacklogBytes)
	}
	for _, m := range p.roster.members {
		d := p.deliveries[m.ID]
		m.heardMillis = max(m.heardMillis, d.heard.Load())
		if d.waits() { // no data are ready, so the replica is not to blame for its silence
			m.heardMillis = now
		}
	}
	due := p.roster.step(settings, now)
	for _, id := range due.keepAlive {
		p.deliveries[id].sendKeepAlive()
	}
	for _, id := range due.drop {
		p.config.Log.Warn("A replica has been silent for longer than repl-timeout", "replica", p.deliveries[id].name())
		p.deliveries[id].end()
	}
	ping := due.ping && p.mayAdd()
	if ping {
		p.signal(pingCommand)
	}
	p.setTooFew(due.tooFew)
	release := due.release && p.kept && p.ownChanges() && !p.config.Lasting
	p.mu.Unlock()
	if ping {
		p.config.OnAppend()
	}
	if release {
		p.release(ctx)
	}
	return due
}

// setTooFew makes the node refuse writes if tooFew is true, and accept them
// otherwise. The caller must hold p.mu.
func (p *Primary) setTooFew(tooFew bool) {
	if tooFew != p.tooFew {
		p.tooFew = tooFew
		p.config.OnTooFew(tooFew)
	}
}

// Reconfigured makes new values of min-replicas-to-write and
// min-replicas-max-lag effective at once.
func (p *Primary) Reconfigured() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.setTooFew(p.roster.tooFewReplicas(p.config.Settings(), p.config.NowMillis()))
}

// ownChanges reports whether the changes in the history come from this node,
// and not from its primary. The caller must hold p.mu.
func (p *Primary) ownChanges() bool {
	return !p.isReplica && (p.config.Follows == nil || !p.config.Follows())
}

// mayAdd reports whether the node may now extend the history with commands that
// change no key, such as PING. The caller must hold p.mu until it has added
// them. Otherwise a manual failover could begin in between, and Position would
// return an offset that is not final.
func (p *Primary) mayAdd() bool {
	return p.ownChanges() && (p.config.Held == nil || !p.config.Held())
}

// release removes the backlog when it is no longer needed. Changes are no
// longer recorded for replicas, so the next replica needs a full sync.
func (p *Primary) release(ctx context.Context) {
	_ = p.config.Moment(ctx, func() { // after an error, the next step tries again
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.roster.members) == 0 {
			p.kept, p.lineage = false, lineage{id: slot.NewID()}
			p.config.Journal.Keep(0)
			p.config.Record(false)
		}
	})
}

// Sync adds a replica that has sent PSYNC. history and offset describe the
// data that the replica has.
func (p *Primary) Sync(r command.Replica, history string, offset int64) command.Feed {
	now := p.config.NowMillis()
	d := &delivery{primary: p, replica: r}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deliveries[r.ID] = d
	if p.kept && p.lineage.includes(history, offset) {
		d.changes, d.begun = p.config.Journal.ReadFrom(offset)
	}
	if d.begun { // the journal still has the changes that the replica has missed
		p.partial++
		d.lines = []byte("+CONTINUE\r\n")
		if r.Renames {
			d.lines = []byte("+CONTINUE " + p.lineage.id + "\r\n")
		}
		p.roster.join(r, online, now)
		p.config.Log.Info("A replica continues", "replica", d.name(), "offset", offset, "missed", p.config.Journal.End()-offset)
	} else {
		p.full++
		if !r.Old && history != "?" {
			p.refused++
		}
		p.roster.join(r, waiting, now)
		p.config.Log.Info("A replica asks for all data", "replica", d.name())
	}
	p.wakeRun()
	return d
}

// arrived records that a replica has received the whole snapshot.
func (p *Primary) arrived(d *delivery) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if m := p.roster.find(d.replica.ID); m != nil {
		m.phase, m.heardMillis = online, p.config.NowMillis()
		p.config.Log.Info("A replica has all data", "replica", d.name())
		p.wakeRun()
	}
}

func (p *Primary) acknowledge(d *delivery, offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if m := p.roster.find(d.replica.ID); m != nil {
		m.acked, m.heardMillis = max(m.acked, offset), p.config.NowMillis()
		if p.tooFew {
			p.wakeRun()
		}
	}
}

func (p *Primary) leave(d *delivery) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.transfer != nil {
		p.transfer.leave(d)
	}
	p.roster.leave(d.replica.ID, p.config.NowMillis())
	delete(p.deliveries, d.replica.ID)
	p.config.Log.Info("A replica has left", "replica", d.name())
	p.wakeRun()
}

// Acknowledged returns the number of replicas that have applied all changes up
// to offset.
func (p *Primary) Acknowledged(offset int64) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.roster.acknowledged(offset)
}

var askCommand = resp.AppendCommand(nil, "REPLCONF", "GETACK", "*")

// AskReplicas requests acknowledgements from all replicas.
func (p *Primary) AskReplicas() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mayAdd() && len(p.roster.members) > 0 && p.askedAt != p.config.Journal.End() {
		p.askedAt = p.signal(askCommand)
	}
}

// ResetStats sets the numbers of full and partial syncs to 0.
func (p *Primary) ResetStats() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.full, p.partial, p.refused = 0, 0, 0
}

// State returns the state that INFO and ROLE report.
func (p *Primary) State() command.ReplicationState {
	settings, now := p.config.Settings(), p.config.NowMillis()
	p.mu.Lock()
	defer p.mu.Unlock()
	s := command.ReplicationState{
		History: p.lineage.id, Before: p.lineage.previousID, BeforeEnd: p.lineage.renamedAt,
		Offset: p.config.Journal.End(), Backlog: p.kept,
		BacklogBytes: settings.BacklogBytes, BacklogStart: p.config.Journal.Start(),
		KeepingUp: -1, FullSyncs: p.full, PartialSyncs: p.partial, PartialRefused: p.refused,
	}
	if settings.needsReplicas() {
		s.KeepingUp = p.roster.keepingUp(settings, now)
	}
	for _, m := range p.roster.members {
		r := command.ReplicaState{Host: m.Host, Port: m.Port, Phase: m.phase.String(), Offset: m.acked, Online: m.phase == online}
		if r.Online {
			r.LagSeconds = m.lagSeconds(now)
		}
		s.Replicas = append(s.Replicas, r)
	}
	return s
}

// Position returns the id of the node's replication history, and its current
// end offset.
func (p *Primary) Position() (id string, offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lineage.id, p.config.Journal.End()
}

// History is like Position, but its result is meant to be stored with the data.
// If the journal does not record all changes, replicas could not continue from
// that position. Then the id is empty.
func (p *Primary) History() (id string, offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.kept {
		return "", 0
	}
	return p.lineage.id, p.config.Journal.End()
}

// Inherit makes a primary continue its replication history after a restart. The
// node's data are at the given position, which must be known. After its offset,
// the history has a new id. Replicas that have reached the same offset can
// continue without a full sync. Call Inherit while nothing can change.
func (p *Primary) Inherit(at ancestry.Position) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.restart(at)
	p.rename(slot.NewID())
	p.roster.unused, p.roster.unusedSince = true, p.config.NowMillis()
	p.config.Record(true)
}

// Adopt records that this node is a replica, and that its data were replaced by
// its primary's, which are at the given position. With an unknown position, the
// data belong to no history. The node's own replicas need a full sync as well.
func (p *Primary) Adopt(at ancestry.Position) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isReplica = true
	p.restart(at)
	p.disconnect()
}

// Adopted reports whether the history is that of another node.
func (p *Primary) Adopted() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isReplica
}

// Rename gives the history a new id from now on, and disconnects the replicas
// so that they request the new id. With an empty id, the node becomes a
// primary, and the id is a new random one.
func (p *Primary) Rename(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isReplica = id != ""
	p.rename(cmp.Or(id, slot.NewID()))
	p.disconnect()
}

// disconnect closes the connections of all replicas. They will connect again.
// The caller must hold p.mu.
func (p *Primary) disconnect() {
	for _, d := range p.deliveries {
		d.end()
	}
}

// lineage identifies the history of the changes in the journal. If two nodes
// have the same id, their histories have the same bytes at the same offsets.
type lineage struct {
	id string
	// previousID is the former id of the history, or "" if there is none. It is
	// valid for the changes up to the offset renamedAt. After a failover, the
	// other replicas of the old primary still use this id.
	previousID string
	renamedAt  int64
	earlier    []ancestry.Branch // all former ids that are known, also those from before a restart or a full sync
}

// includes reports whether the history with the given id, up to offset, is a
// prefix of this history.
func (l lineage) includes(id string, offset int64) bool {
	return id == l.id || l.previousID != "" && id == l.previousID && offset <= l.renamedAt
}
