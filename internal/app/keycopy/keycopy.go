package keycopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// Conflict determines what happens to a key that the target already has with another
// value or expiry, and that this copy has not written.
type Conflict string

// The possible values of a Conflict.
const (
	Fail    Conflict = "fail"    // the copy ends with an error; the default
	Skip    Conflict = "skip"    // the target keeps its value
	Replace Conflict = "replace" // the value of the source replaces that of the target
)

// resolves reports whether the copy goes on at a key that the target already has.
func (c Conflict) resolves() bool { return c == Skip || c == Replace }

// Options configures a copy. The zero value copies all keys at full speed, and
// overwrites and deletes nothing.
type Options struct {
	Names glob.Selection
	Kinds []rdb.Kind // nil: all types
	Slots *[slot.DefaultCount]bool
	// MaxRate limits the speed of the copy, in bytes of values per second.
	// 0 means no limit.
	MaxRate    int64
	OnConflict Conflict
	// Delete permits deleting keys that an earlier copy wrote and that the source no longer
	// has, and passing on a flush of a source that is followed. For a backup, it needs Log.
	Delete bool
	// DryRun reads the source and checks which keys the target has, but
	// writes nothing.
	DryRun bool
	// Snapshot is the folder in which the copy saves the values that it
	// replaces or deletes. The function Snapshot reads them, so that they can be restored.
	// If it is "", the copy saves nothing.
	Snapshot string
	// Verify reads the source again after the copy, and compares it with the
	// target.
	Verify bool
	// Follow makes the copy continue with the changes of the source until
	// the context ends. The source must be running.
	Follow bool
	// AllowEviction permits a replication backlog, or a DUMP, for which the source has no room.
	AllowEviction bool
	// Switch, if not nil, makes the copy find a time at which the target
	// has everything, so that clients can switch to it. It needs Follow.
	Switch *Switch
	// Without lists the kinds of server state (see Needs) that clients do
	// not need on the target. Without a Switch, only Databases matters.
	Without []string
	// Assume lists what the copy takes for granted where it cannot find out;
	// see Assumptions.
	Assume []string
	// Probe measures the latency of source and target before, during and
	// after the copy. The copy then takes one second longer.
	Probe bool
	// Paced leaves most of a busy source's time to its other clients, as package walk does.
	Paced bool
	// MaxLatency is the highest permitted p99 latency of small requests to
	// a running source. LatencyFactor sets this limit as a multiple of the
	// p99 before the copy.
	//
	// The copy slows down if the limit is exceeded and other clients use
	// the source. If both are 0, there is no limit. Both need Probe.
	MaxLatency    time.Duration
	LatencyFactor float64
	// Tell, if not nil, is called with messages that the user should read
	// at once. While the copy follows its source, it is also called with
	// events. Several goroutines may call it.
	Tell func(text string)
	// Log is the file in which the copy records its work, in the format of
	// LogLine. If the file exists, the copy continues the earlier one, whatever its
	// source was, and updates the keys that were written before. An older save does
	// that only with Replace. The filters must be the same.
	Log string
	// DefaultLog is the usual path of the log, whose name matches copy-*.jsonl. Without
	// a Log, the copy continues the log in that folder whose checksum or ids are the source's, or
	// else begins one with this name or a similar one. If both are "", there is no log.
	DefaultLog string
	// Backup identifies a source that consists of files. Without it, only Log does.
	Backup *backupfiles.Provenance
	// CommandLine serves the commands in refusals. It may be zero.
	CommandLine CommandLine
	// Progress, if not nil, is updated during the copy.
	Progress *Progress

	// clock returns how far a server's clock is ahead of this machine's
	// clock. If it is nil, the copy asks the server.
	clock func(ctx context.Context, n *nodes.Nodes, i int) (time.Duration, error)
}

// Validate returns an error that lists all invalid options.
func (o *Options) Validate() error {
	var errs []error
	switch o.OnConflict {
	case "", Fail, Skip, Replace:
	default:
		errs = append(errs, fmt.Errorf("on-conflict %q: want fail, skip or replace", o.OnConflict))
	}
	if err := o.Names.Validate(); err != nil {
		errs = append(errs, err)
	}
	if o.Follow && o.DryRun {
		errs = append(errs, errors.New("follow: cannot be combined with a dry run"))
	}
	if o.Switch != nil && (!o.Follow || o.Switch.MaxLag <= 0 || o.Switch.Pause <= 0) {
		errs = append(errs, errors.New("switch: needs follow mode, and a maximum lag and a pause above 0"))
	}
	for _, what := range o.Without {
		if !slices.Contains(Needs(), what) {
			errs = append(errs, fmt.Errorf("without %q: want any of %s", what, strings.Join(Needs(), ", ")))
		}
	}
	for _, what := range o.Assume {
		if !slices.Contains(Assumptions(), what) {
			errs = append(errs, fmt.Errorf("assume %q: want any of %s", what, strings.Join(Assumptions(), ", ")))
		}
	}
	belowBaseline := o.LatencyFactor > 0 && o.LatencyFactor < 1
	if o.MaxLatency < 0 || o.LatencyFactor < 0 || belowBaseline {
		errs = append(errs, errors.New("max-latency: want a time above 0, or a factor of 1 or more"))
	}
	if o.MaxRate < 0 {
		errs = append(errs, fmt.Errorf("max rate %d: want 0 or more bytes a second", o.MaxRate))
	}
	return errors.Join(errs...)
}

// Source is the origin of the keys, such as Running or File.
type Source interface {
	// read passes every key to a sink. Each goroutine that reads has its
	// own sink.
	read(ctx context.Context, c *copying) error
	// holds returns a function that says for each of some keys whether the source
	// has it at the moment, as EXISTS does. The caller must call done when it no
	// longer needs that function.
	holds(ctx context.Context) (exist func(names [][]byte) ([]int64, error), done func(), err error)
	// Names returns the addresses of the source's nodes, or the name of its
	// file.
	Names() []string
}

// copying is the state of a copy in progress.
type copying struct {
	Options
	from    *route // nil unless the source is running
	to      *route
	pace    *admin.Pace
	owned   *owned
	batches []chan *batch // batches to write, by node of the target
	free    chan *batch   // empty batches for reuse
	count   *Progress
	journal *journal

	otherLogs []foundLog // those of the same target and filters in the folder; nil if the user has named the log
	continues bool       // the log has keys of earlier runs
	onlyAdds  bool       // the source is an older save, which neither updates nor deletes the keys in the log

	snapshot *keeper // nil if no values are saved
	begun    time.Time
	took     time.Duration // time until everything was copied
	throttle *throttle     // limits the speed if other clients use the source; may be nil
	prober   *prober       // measures latencies; nil without Options.Probe
	latency  *Latencies
	verified *Verified // nil if keys were read since the last comparison
	switched *Switched

	source, target observedSide
	sourceRooms    *replyRooms // shared by all routes to a running source
	keyCount       keyCount
	replicasBefore map[string]keysAtOffset // the target's replicas when the copy began, by address
	budgets        map[int]*memoryBudget   // by node of the target
	shared         bool                    // the target may hold keys of others
	stale          SlotSet                 // slots that must be read, for the first time or again
	following      bool                    // everything was copied once, and the changes of the source are followed
	lost, back     tally                   // see facts
	unproved       tally                   // see facts
	theirs         tally                   // keys that were not deleted, because others have written them
	surplus        tally                   // see facts
	wouldBeGone    map[string]bool         // keys that a dry run would have deleted
	conflicted     sync.Once               // sets conflict
	equalOwn       sync.Once               // warns of the target's own keys with equal values
	conflict       error                   // see conflictError
	// wentBack holds all values that this run has logged, by the hashes of their keys, for slots in which
	// the target may have gone back to older data. It is nil unless a copy that follows its source reads them again.
	wentBack map[uint64][]version
	repeats  repeats
	hurrying sync.WaitGroup // the requests of hurryReplicas
	relative *atomic.Bool   // some expiry times of the source were computed from PTTL

	// changed holds the names of changed keys while the copy follows its
	// source. It is nil during a full read, after which c.tidy deletes the
	// keys that the source no longer has.
	changed *changes
	older   atomic.Bool              // the target is older than the source and needs older encodings: see rdb.Older
	wanted  *[slot.DefaultCount]bool // Options.Slots as the user set it; c.readStale changes Slots temporarily
	clocks  clocks
	before  []serverinfo.Stats     // statistics of the target's nodes before the copy
	unread  atomic.Pointer[unread] // slots that no node served; nil before the source was read, and without a cluster
	lacks   []Lack
	mu      sync.Mutex
	refused map[string]Refusal
	runs    map[string]bool // key prefixes that loadgen runs were using
	// warnings holds messages for the user about problems that do not end
	// the copy.
	warnings notice.List
}

// Copy copies keys to the nodes of a target. It returns no error only if it has
// established that the target has everything. It returns a summary of its work
// even if it also returns an error.
func Copy(ctx context.Context, from Source, to *nodes.Nodes, o Options) (summary *Summary, err error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	defer func() {
		cause := context.Cause(ctx)
		if cause == nil || errors.Is(err, cause) {
			return
		}
		if errors.Is(err, context.Canceled) || isTemporary(err) {
			err = cause // the end of ctx has closed the connections
		}
	}()
	source, isRunning := from.(running)
	if o.Follow && (!isRunning || o.Log+o.DefaultLog == "") {
		return nil, errors.New("follow: want a running source, and a log")
	}
	c := &copying{Options: o, wanted: o.Slots, begun: time.Now(), count: cmp.Or(o.Progress, new(Progress)), owned: newOwned(),
		refused: map[string]Refusal{}, runs: map[string]bool{}, stale: allSlots, relative: new(atomic.Bool),
		wouldBeGone: map[string]bool{}}
	if o.Follow {
		c.owned.sent = &history{versions: map[uint64][]version{}}
		c.owned.equal = map[uint64]bool{}
	}
	c.pace = &admin.Pace{Rate: float64(o.MaxRate), Credit: paceCredit}
	if c.to, err = newRoute(ctx, to, "target"); err != nil {
		return nil, err
	}
	defer c.to.close()
	if isRunning {
		if c.from, err = newRoute(ctx, source.nodes, "source"); err != nil {
			return nil, err
		}
		defer c.from.close()
		c.sourceRooms = c.from.rooms
	}
	if err := c.checkSides(ctx, from); err != nil {
		return nil, err
	}
	if s, undo := from.(snapshot); undo {
		if from, err = c.prepareUndo(ctx, s); err != nil {
			return nil, err
		}
	}
	if err := c.open(ctx, from); err != nil {
		return nil, errors.Join(err, c.close(false))
	}
	losses := c.watchSource(ctx)
	err = c.run(ctx, from)
	if s, undo := from.(snapshot); undo && err == nil && !o.DryRun {
		err = s.disown()
	}
	if err = errors.Join(err, c.close(err == nil)); err != nil && c.switched != nil {
		c.switched = nil
		err = errors.Join(err, c.releaseSource(ctx)) // clients must stay with the source
	}
	for _, n := range losses.Notices("reading the source") {
		c.warn(n)
	}
	if w := c.switched; w != nil { // clients have waited for the log too
		now := time.Now()
		w.Held += now.Sub(w.At)
		w.At = now
	}
	return c.summary(), err
}

// open opens the log and the snapshot, and compares both sides with what the log
// knows of them.
func (c *copying) open(ctx context.Context, from Source) (err error) {
	switch {
	case c.Log != "" || c.DefaultLog != "":
		err = c.beginRun(ctx, from)
	case !c.DryRun:
		c.journal, err = scratchJournal()
	}
	if err != nil {
		return err
	}
	if c.Snapshot != "" && !c.DryRun {
		if c.snapshot, err = openSnapshot(c.Snapshot, addresses(c.to.all), c.Log); err != nil {
			return err
		}
	}
	if err := c.observeSource(ctx); err != nil {
		return err
	}
	if _, err := c.observeTarget(ctx); err != nil {
		return err
	}
	if !c.DryRun && !slices.Contains(c.Assume, AssumeReplicated) {
		c.replicasBefore = c.to.readReplicas(ctx, c.target.connected())
	}
	c.keyCount.writes = c.countWrites(ctx)
	c.keyCount.restart(c.countKeys(ctx))
	return nil
}

// close closes the log and the snapshot.
func (c *copying) close(complete bool) (err error) {
	if c.switched == nil { // no copy continues after a switch
		err = c.repeats.flush(c.journal, c.owned)
	}
	if complete && err == nil {
		err = c.logLineages()
	}
	if c.snapshot != nil {
		err = errors.Join(err, c.snapshot.close(complete))
	}
	return errors.Join(err, c.journal.close(complete && err == nil))
}

// run copies the keys, while it watches the latency of both sides and the memory
// of the target.
func (c *copying) run(ctx context.Context, from Source) (err error) {
	if err := c.warnIfDry(c.checkRoomKnown(ctx)); err != nil {
		return err
	}
	if c.Probe && !c.DryRun {
		if c.from != nil && (c.MaxLatency > 0 || c.LatencyFactor > 0) {
			c.throttle = newThrottle(ctx, c.from, c.MaxLatency, c.LatencyFactor, c.tell)
			defer c.throttle.finish()
		}
		c.prober = newProber(ctx, c.from, c.to, c.throttle)
	}
	c.recordBegin()
	guarded, end := c.guardRoom(ctx)
	if c.Follow {
		err = c.follow(guarded, from.(running))
	} else {
		err = c.copyOnce(guarded, from)
	}
	end()
	c.hurrying.Wait()
	if full, isFull := errors.AsType[errFull](context.Cause(guarded)); isFull {
		err = full
	} else if err != nil && ctx.Err() == nil && isTemporary(err) {
		err = c.explainNetworkError(ctx, from, err)
	}
	if _, isFull := errors.AsType[errFull](err); isFull {
		err = c.withEvictions(ctx, err)
	}
	c.recordEnd()
	c.finishProbes(ctx)
	return err
}

// copyOnce copies the keys without following the source.
func (c *copying) copyOnce(ctx context.Context, from Source) error {
	if err := c.readStale(ctx, from, false); err != nil {
		return err
	}
	c.recordEnd()
	c.finishProbes(ctx)
	if err := c.journal.sync(); err != nil { // nothing that takes time may follow the last look at the target
		return err
	}
	return c.establish(ctx, from, ending{timeout: redirectLimit})
}

// recordBegin records the time at which the copy begins to read.
func (c *copying) recordBegin() {
	c.begun = time.Now()
	c.prober.enter(during)
}

// recordEnd records the time at which everything is copied.
func (c *copying) recordEnd() {
	if c.took == 0 {
		c.took = time.Since(c.begun)
		c.prober.enter(after)
	}
}

// finishProbes ends the probes, unless they have ended.
func (c *copying) finishProbes(ctx context.Context) {
	if c.latency == nil {
		c.latency = c.prober.finish(ctx)
	}
}

// tell reports an event to the user.
func (c *copying) tell(text string) {
	if c.Tell != nil {
		c.Tell(text)
	}
}

// addresses returns the addresses of all nodes.
func addresses(n *nodes.Nodes) []string { return lists.Map(n.List(), slot.Node.Addr) }

// linksPerNode is the number of connections for reading from a node, and also
// for writing to a node. While one connection waits for replies, the node can
// handle the requests of the other.
const linksPerNode = 2

// paceCredit is how far the copy may fall behind its rate and still catch up.
const paceCredit = 50 * time.Millisecond
