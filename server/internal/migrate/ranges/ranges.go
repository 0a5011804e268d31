// Package ranges moves whole slots to another node while clients continue to
// use them. Its protocol is that of Valkey 9, CLUSTER SYNCSLOTS.
//
// The source connects to the target's client port. It copies the keys of each
// slot, and then sends every later change. When the target has nearly all
// changes, the source holds back writes to these slots, and to no others. It
// sends the last changes and grants the slots to the target. The target becomes
// their owner and informs the cluster.
//
// If a migration fails before the grant, the slots stay at the source. After
// the grant, the source cannot know at once whether the target has taken them.
// So it holds back writes until the control plane shows the owner. Otherwise an
// acknowledged write could be lost. The control plane remembers the grant across
// a restart.
//
// Every state has a limit, after which the migration fails. If the owner is still
// unknown then, the migration is shown as failed, and the writes stay held.
//
// A migration also fails on CLUSTER CANCELSLOTMIGRATIONS, FLUSHALL or a lost
// connection, and if the target is full, shuts down, becomes a replica or has
// fewer replicas than min-replicas-to-write. A target whose writes are paused
// stores no keys, so a long pause runs into a limit. A manual failover of the
// source fails the migrations that reach the handover, but waits for a handover
// that has begun.
//
// Until the target owns a slot, neither it nor its replicas evict the slot's
// keys or search them for expired ones, whatever their clocks say.
//
// Two state machines make the decisions: type exporting at the source, and type
// importing at the target. Diagrams of their states are in their comments. The
// types source and target carry out the machines' actions. The owners of the
// slots are recorded by the control plane, behind the Cluster interface.
package ranges

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
	"slotbench/server/internal/value"
)

// Cluster is the part of the control plane that migrations need.
type Cluster interface {
	Map() *topology.Map
	Members() []topology.Member
	// BumpEpoch gives this node a new epoch above all others, unless it already
	// has the highest one. It returns the node's epoch, and whether the epoch
	// changed.
	BumpEpoch() (epoch uint64, bumped bool)
	// TakeSlots makes this node the owner of a migration's slots, and informs
	// the other nodes. The old owner has granted the slots. TakeSlots returns
	// the epoch of the new ownership. After untilMillis, in Unix time, the old
	// owner may take writes again: unless the cluster decides between the two
	// nodes, TakeSlots must then fail. least comes from the source's Grant, or is 0.
	TakeSlots(migration string, slots []slot.Slot, least uint64, untilMillis int64) (epoch uint64, err error)
	// Grant records that the target may take slots. If this node restarts, it does
	// not serve them until it knows their owner. It returns the lowest epoch under
	// which the target may take them, or 0 if that does not matter.
	Grant(target string, slots []slot.Slot) (least uint64, err error)
	// Undecided reports whether it is too early to Reclaim a granted slot, since
	// the target may own it without this node's knowledge.
	Undecided(s slot.Slot) bool
	// Reclaim makes sure that the slots of a migration stay at this node,
	// although they were granted to the target.
	Reclaim(migration string)
	// Concede records that another node has taken slots of this node under the
	// given epoch.
	Concede(id string, epoch uint64, slots []slot.Slot)
	// ObserveEpoch raises the current epoch to the given one, if that is
	// higher, and stores it on disk.
	ObserveEpoch(epoch uint64)
	// AwaitSlots prepares this node to receive the keys of slots, and deletes
	// old keys in these slots. If the node crashes before it owns the slots, it
	// deletes their keys at its next start.
	AwaitSlots(slots []slot.Slot)
	// EmptySlots deletes the received keys after a migration has failed.
	EmptySlots(slots []slot.Slot)
}

// Config holds the parts of the node that migrations need.
type Config struct {
	Store   store.Store
	Flights *command.Flights
	Cluster Cluster
	Limits  func() *value.Limits
	// Record starts or stops the recording of changes in the journal.
	// Migrations get only recorded changes, through command.Departures.
	Record func(on bool)
	// Credentials returns the user and password for AUTH at the target. If the
	// password is empty, AUTH is not sent.
	Credentials func() (user, password string)
	// WaitingLimit returns the largest number of bytes that may wait to be sent
	// to the target. 0 means no limit.
	WaitingLimit func() int64
	// RateLimit returns how many bytes of keys all migrations from this node
	// may copy in a second. 0 means no limit.
	RateLimit func() int64
	Dial      func(ctx context.Context, addr string) (net.Conn, error)
	// Ended is called when a migration from this node has failed or was
	// cancelled.
	Ended func(m command.SlotMigration, cancelled bool)
	// Intake, if set, is asked about migrations to this node.
	Intake Intake
	Log    *slog.Logger
}

// Intake is a control plane that begins migrations by itself.
type Intake interface {
	// MayEvict reports whether a migration may make this node evict keys.
	MayEvict(migration string) bool
	// RefuseMove records that this node has no room for a migration's keys.
	// remedy is a sentence that tells the operator how to make room.
	RefuseMove(migration, why, remedy string)
}

// Moves holds all migrations of slots to and from a node.
type Moves struct {
	config     Config
	dispatcher *command.Dispatcher
	ctx        context.Context
	end        context.CancelFunc
	running    goroutines
	changed    chan struct{} // wakes Moves.watch after a change of the topology, or when a migration begins

	// receivers holds, for each slot, the migration that needs the slot's
	// changes. The slot's lock guards the element.
	receivers []changeReceiver
	pace      pacer

	emptying  sync.Mutex // held while old keys are deleted, before an import or by EmptyAbandoned
	recording sync.Mutex // guards the records field, and is held while Config.Record runs
	records   bool       // changes are recorded in the journal
	mu        sync.Mutex
	log       []listed                 // the newest is first
	active    atomic.Int64             // number of migrations that have not ended
	begun     int                      // total number of migrations started
	expected  map[string]chan struct{} // migrations that this node has requested, by name; each channel is closed when its migration begins
}

// changeReceiver is a migration that needs a slot's changes, and the kind of
// changes.
type changeReceiver struct {
	to    *source
	wants command.ChangeDetail
}

// job is a migration from this node (source) or to this node (target).
type job interface {
	run()
	describe() command.SlotMigration
	state() State
	advanced() bool
	concerns(s slot.Slot) bool
	handle(e Event, text string)
	checkOwner(m *topology.Map, members []topology.Member)
}

// New returns the Moves of a node. Call Start before the first migration, and
// Close at the end.
func New(c Config) *Moves {
	m := &Moves{config: c, receivers: make([]changeReceiver, c.Store.Count()), changed: make(chan struct{}, 1),
		expected: make(map[string]chan struct{})}
	m.pace.limit = c.RateLimit
	m.ctx, m.end = context.WithCancel(context.Background())
	return m
}

// Start sets the node's dispatcher, and starts the goroutine that checks for
// timeouts.
func (m *Moves) Start(d *command.Dispatcher) {
	m.dispatcher = d
	m.running.Go(m.watch)
}

// Close ends all migrations and waits for them.
func (m *Moves) Close() error {
	m.end()
	m.running.Wait()
	return nil
}

// TopologyChanged makes the migrations check the owners of their slots soon. It
// takes no lock and does not wait.
func (m *Moves) TopologyChanged() {
	if m.active.Load() == 0 {
		return
	}
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// tickMillis is the interval at which migrations check for timeouts.
const tickMillis = 100

// watch notifies the unfinished migrations of topology changes, and sends them
// regular ticks so that they can check for timeouts.
func (m *Moves) watch() {
	ticks := time.NewTicker(tickMillis * time.Millisecond)
	defer ticks.Stop()
	ticking := true
	for {
		ticked := false
		select {
		case <-m.ctx.Done():
			return
		case <-ticks.C:
			ticked = true
		case <-m.changed:
		}
		jobs := m.unfinished()
		switch {
		case len(jobs) == 0 && ticking:
			ticks.Stop() // no ticks until m.add registers a migration and wakes this loop
		case len(jobs) > 0 && !ticking:
			ticks.Reset(tickMillis * time.Millisecond)
		}
		ticking = len(jobs) > 0
		if !ticking {
			continue
		}
		known := m.config.Cluster.Map()
		var members []topology.Member
		if ticked {
			members = m.config.Cluster.Members()
		}
		for _, j := range jobs {
			j.checkOwner(known, members)
			if ticked && j.advanced() {
				j.handle(Advanced, "")
			}
			if ticked {
				j.handle(Ticked, "")
			}
		}
	}
}

// record starts or stops the recording of changes in the journal. They are
// recorded while there are migrations.
func (m *Moves) record() {
	m.recording.Lock()
	defer m.recording.Unlock()
	m.mu.Lock()
	on := m.active.Load() > 0
	m.mu.Unlock()
	if on == m.records {
		return
	}
	m.records = on
	if on {
		m.dispatcher.SetDepartures(m)
	}
	m.config.Record(on)
	if !on {
		m.dispatcher.SetDepartures(nil)
	}
}

// recordsLinger is how long changes are still recorded after the last
// migration. Stopping the recording locks every slot for a moment. This should
// not happen while clients look for the new owners and moved keys are deleted.
const recordsLinger = 2 * time.Second

// ended records that a migration has ended.
func (m *Moves) ended() {
	m.mu.Lock()
	m.active.Add(-1)
	last, begun := m.active.Load() == 0, m.begun
	m.mu.Unlock()
	if !last {
		return
	}
	m.running.Go(func() {
		select {
		case <-time.After(recordsLinger):
			m.mu.Lock()
			later := m.begun > begun
			m.mu.Unlock()
			if later { // a later migration has begun, and will stop the recording at its end
				return
			}
		case <-m.ctx.Done():
		}
		m.record()
	})
}

// Begin starts migrations of slots from this node.
func (m *Moves) Begin(orders []command.SlotOrder) error {
	for _, o := range orders {
		o.Name = cmp.Or(o.Name, slot.NewID())
		s := newSource(m, o)
		m.add(s)
		m.launch(s)
	}
	return nil
}

// Cancel ends the migrations from this node. It skips migrations whose target
// may already own the slots.
func (m *Moves) Cancel() error {
	found := false
	for _, j := range m.unfinished() {
		if s, exports := j.(*source); exports {
			found = true
			s.handle(CancelOrdered, "")
		}
	}
	if !found {
		return topology.Refusal("No migrations ongoing")
	}
	return nil
}

// Accept begins a migration to this node. The source sends the keys over the
// client's connection.
func (m *Moves) Accept(o command.SlotOrder, client *command.Client) command.Intake {
	t := newTarget(m, o, client)
	m.add(t)
	m.mu.Lock()
	if expected := m.expected[o.Name]; expected != nil {
		close(expected)
		delete(m.expected, o.Name)
	}
	m.mu.Unlock()
	m.launch(t)
	return t
}

// Exporting reports whether a slot is being moved from this node.
func (m *Moves) Exporting(s slot.Slot) bool {
	return slices.ContainsFunc(m.unfinished(), func(j job) bool { _, is := j.(*source); return is && j.concerns(s) })
}

// Granting reports whether this node has granted slots, and does not know yet whether
// their target has taken them.
func (m *Moves) Granting() bool {
	return slices.ContainsFunc(m.unfinished(), func(j job) bool { return j.state() == Granted })
}

// Importing reports whether a slot is being moved to this node.
func (m *Moves) Importing(s slot.Slot) bool {
	return slices.ContainsFunc(m.unfinished(), func(j job) bool { _, is := j.(*target); return is && j.concerns(s) })
}

// EmptyAbandoned deletes the keys that this node has received as a replica, in a
// migration to its former primary. It skips the slots of migrations that have begun
// since, which delete the old keys themselves.
func (m *Moves) EmptyAbandoned(slots []slot.Slot) {
	m.emptying.Lock()
	defer m.emptying.Unlock()
	m.config.Cluster.EmptySlots(slices.DeleteFunc(slices.Clone(slots), m.Importing))
}

// Wants returns how much detail a migration needs about changes to slot s. The
// caller holds the slot's lock.
func (m *Moves) Wants(s slot.Slot) command.ChangeDetail {
	if n := &m.receivers[s]; n.to != nil && !n.to.stoppedSending.Load() {
		return n.wants
	}
	return command.NoChanges
}

// Touched passes a change and its keys to the migration of their slot.
func (m *Moves) Touched(s slot.Slot, keys [][]byte, change []byte) {
	m.receivers[s].to.touched(keys, change)
}

// Changed passes a change to the migration of the changed slot.
func (m *Moves) Changed(s slot.Slot, change []byte) { m.receivers[s].to.changed(change) }

// Emptied ends all migrations, because FLUSHALL has deleted the keys.
func (m *Moves) Emptied() {
	for _, j := range m.unfinished() {
		j.handle(Emptied, "")
	}
}

// ownerOf returns the id of the node that owns all given slots. It returns ""
// if there is no such node.
func ownerOf(m *topology.Map, slots []slot.Slot) string {
	owner := m.Owner(slots[0])
	if owner < 0 || slices.ContainsFunc(slots, func(s slot.Slot) bool { return m.Owner(s) != owner }) {
		return ""
	}
	return m.Nodes()[owner].ID
}

// askMillis is how long Import waits for the slots' owner to begin the
// migration.
const askMillis = 10_000

// Import asks the owner of slots to move them to this node. When the migration
// has begun, Import returns its name.
func (m *Moves) Import(o command.SlotOrder) (name string, err error) {
	known := m.config.Cluster.Map()
	at, found := known.Lookup(o.Source)
	if !found {
		return "", errors.New("the owner of the slots is not known")
	}
	ctx, cancel := context.WithTimeout(m.ctx, askMillis*time.Millisecond)
	defer cancel()
	conn, err := m.config.Dial(ctx, known.Nodes()[at].Node.Addr())
	if err != nil {
		return "", fmt.Errorf("the owner of the slots cannot be reached: %w", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	peer := newPeer(conn)
	if fault := m.authenticate(peer); fault != "" {
		return "", errors.New(fault)
	}
	name = slot.NewID()
	begun := make(chan struct{})
	m.mu.Lock()
	m.expected[name] = begun
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		delete(m.expected, name)
		m.mu.Unlock()
	}()
	words := appendBounds([]string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}, m.config.Store.Count().Protocol(o.Ranges))
	if _, err := conn.Write(resp.AppendCommand(nil, append(words, "NODE", o.Target, "NAME", name)...)); err != nil {
		return "", fmt.Errorf("cannot send the request to the owner of the slots: %w", err)
	}
	switch answer, err := peer.Next(); {
	case err != nil:
		return "", fmt.Errorf("the owner of the slots does not answer: %w", err)
	case answer.IsError():
		return "", fmt.Errorf("the owner of the slots refuses: %s", strings.TrimPrefix("-"+string(answer.Text), "-ERR "))
	}
	select {
	case <-begun:
		return name, nil
	case <-ctx.Done():
		return "", errors.New("the owner of the slots does not send them: its CLUSTER GETSLOTMIGRATIONS says why")
	}
}

// CancelImports ends the migration to this node with the given name, or all of
// them if name is "". It returns how many it cancelled.
func (m *Moves) CancelImports(name string) (cancelled int) {
	for _, j := range m.unfinished() {
		if t, imports := j.(*target); imports && (name == "" || t.order.Name == name) {
			t.handle(CancelOrdered, "")
			cancelled++
		}
	}
	return cancelled
}
