// Package writers finds out whether other clients write to a server that Sentinels monitor.
// It only reads, and needs no administrator's rights.
//
// Counters cannot tell a few writes of others from the many of a load, and a list of clients
// misses those that connect for each write. So a server reports the name of every key that
// changes, in any database and by any command or script (CLIENT TRACKING in broadcast mode).
// A key without the run's prefix is another client's, unless expiry or eviction explains it.
// The commands of consumer groups name no key, so they are counted in INFO commandstats.
package writers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/await"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets/admin"
)

// ErrFound is wrapped by the error that describes the writes of other clients. Any other error
// of a Guard means that it cannot tell.
var ErrFound = errors.New("other clients write")

// lookTime is how long a Guard watches if it has not been watching. It decides only how early
// a writer is found, since a run also watches from its start until the failover.
const lookTime = 3 * time.Second

// Options describes a run to its Guard.
type Options struct {
	Prefix       string // of the run's keys; "" if it writes none, or is Unconfined
	Unconfined   bool   // its load may also write keys without Prefix
	SharedPrefix bool   // keys of others may have Prefix too
	UsesGroups   bool   // its load may send commands of consumer groups
	KeysVanish   bool   // its keys may expire or be evicted
	AllowUnknown bool   // Check objects only to writes that it has seen
	KeyNames     bool   // errors name whole keys, and not only their patterns

	LockWrites func() int64 // how often the run has stored its locks; nil: never
}

// Guard looks for the writes of other clients during one run. One goroutine at a time may use it.
type Guard struct {
	o         Options
	target    targetstate.Target
	lookTime  time.Duration
	loaded    bool      // the run may be writing keys
	tracking  *tracking // nil: nothing is watched
	handover  *handover // nil: no failover is under way
	notBefore time.Time // see AwaitClients
}

// NewGuard returns the Guard of a run. It opens no connection.
func NewGuard(target targetstate.Target, o Options) *Guard {
	return &Guard{o: o, target: target, lookTime: lookTime}
}

// SeesUnderLoad reports whether the guard can tell all writes of others from those of the load.
func (g *Guard) SeesUnderLoad() bool { return !g.o.Unconfined && !g.o.SharedPrefix && !g.o.UsesGroups }

// Survey looks for other clients' writes before the run sends any. It leaves nothing open.
func (g *Guard) Survey(ctx context.Context) error {
	defer g.Close()
	unknown := g.look(ctx)
	g.loaded = true
	if errors.Is(unknown, ErrFound) {
		return unknown
	}
	// A client that seldom writes shows only by its last command. That counts unless it came
	// while the guard watched, and so is known to have changed nothing.
	watched := g.lookTime
	if unknown != nil {
		watched = 0
	}
	clients, onlyOthers, _ := g.target.OtherClients(ctx, g.target.Topology.Owner(0))
	if !onlyOthers {
		return unknown
	}
	var doubt string
	for _, c := range clients {
		idle, _ := strconv.Atoi(c["idle"])
		last := fmt.Sprintf("%s sent %s %d s ago", c["addr"], strings.ToUpper(c["cmd"]), idle)
		switch command := c.LastCommand(); {
		case time.Duration(idle)*time.Second < watched:
		case c["cmd"] == "exec" || (command != nil && command.Writes() && command.Script()):
			doubt = last
		case command != nil && command.Writes():
			return fmt.Errorf("%w (%s)", ErrFound, last)
		}
	}
	if unknown == nil && doubt != "" && !g.wasNeverWritten(ctx) {
		return fmt.Errorf("loadgen cannot tell whether other clients write (%s)", doubt)
	}
	return unknown
}

// wasNeverWritten reports whether the primary's statistics show no write but those of the run's locks.
func (g *Guard) wasNeverWritten(ctx context.Context) bool {
	text, err := g.target.Cluster.Command(ctx, g.target.Topology.Owner(0), "INFO", "commandstats")
	var lockWrites int64
	if g.o.LockWrites != nil {
		lockWrites = g.o.LockWrites()
	}
	return err == nil && showsNoWrites(serverinfo.Parse(text), lockWrites)
}

// Restart forgets what the guard has seen, and watches the present servers until Close. If that
// fails, Check tries again.
func (g *Guard) Restart(ctx context.Context) {
	g.endWatch()
	if !g.isBlind() {
		g.tracking, _ = g.track(ctx, g.loaded)
	}
}

// EndLoad says that the run writes no more keys.
func (g *Guard) EndLoad() { g.loaded = false }

// AwaitClients says that a former primary has just closed its connections. The next Check gives
// their clients time to write to the watched one.
func (g *Guard) AwaitClients() { g.notBefore = time.Now().Add(g.lookTime) }

// Check returns an error if other clients have written since Restart, or may have. It answers at
// once, except after AwaitClients or an interruption of the watch.
func (g *Guard) Check(ctx context.Context) error {
	if g.isBlind() {
		return nil
	}
	if err := await.Pause(ctx, time.Until(g.notBefore)); err != nil {
		return err
	}
	switch err := g.look(ctx); {
	case err == nil || errors.Is(err, ErrFound):
		return err
	case g.o.AllowUnknown:
		return nil
	default:
		return fmt.Errorf("%w; --overwrite accepts that risk", err)
	}
}

// Close ends all watches. g may be nil.
func (g *Guard) Close() {
	if g == nil {
		return
	}
	g.endWatch()
	if g.handover != nil {
		_ = g.closeHandover()
	}
}

func (g *Guard) endWatch() {
	if g.tracking != nil {
		g.tracking.close()
		g.tracking = nil
	}
}

func (g *Guard) isBlind() bool { return g.loaded && g.o.Unconfined }

// look returns what the current watch has seen. If there is none that works, or the load
// has hidden writes from it and is over, it starts one.
func (g *Guard) look(ctx context.Context) (err error) {
	defer func() {
		if err != nil && !errors.Is(err, ErrFound) {
			err = fmt.Errorf("loadgen cannot tell whether other clients write (%w)", err)
		}
	}()
	if g.tracking != nil {
		err := g.judge(ctx)
		seesMoreNow := err == nil && g.tracking.underLoad && !g.loaded && !g.SeesUnderLoad()
		if !seesMoreNow && !errors.Is(err, errInterrupted) {
			return err
		}
		g.endWatch()
	}
	if g.tracking, err = g.track(ctx, g.loaded); err != nil {
		return err
	}
	if err := await.Pause(ctx, g.lookTime); err != nil {
		return err
	}
	return g.judge(ctx)
}

// judge returns what the current watch has seen until now.
func (g *Guard) judge(ctx context.Context) error {
	interrupted := g.tracking.catchUp(ctx)
	err := g.o.findWrites(ctx, g.tracking)
	if changes, _ := g.tracking.changed(); errors.Is(err, ErrFound) || (err != nil && changes > 0) {
		return err
	}
	return errors.Join(interrupted, err, g.tracking.partial)
}

// findWrites holds the changes to other keys against the number of keys that have vanished by themselves.
func (o Options) findWrites(ctx context.Context, t *tracking) error {
	changes, changed := t.changed()
	key := discreet.Key(changed, o.KeyNames)
	c, err := t.counted(ctx)
	vanished := c.vanishedKeys + c.expiredFields
	switch {
	case err != nil:
		return err
	case changes > vanished && vanished == 0:
		return fmt.Errorf("%w (the key %s has changed; %s in all)", ErrFound, key, human.Counted(changes, "change"))
	case changes > vanished:
		return fmt.Errorf("%w (keys such as %s changed %d times, and only %d expired or were evicted)", ErrFound, key, changes, vanished)
	case c.groupCalls > 0 && !(o.UsesGroups && t.underLoad):
		return fmt.Errorf("%w (%s of consumer groups, such as XREADGROUP or XACK)", ErrFound, human.Counted(c.groupCalls, "command"))
	case changes > c.vanishedKeys:
		if written := t.changedNonHash(ctx); written != "" {
			return fmt.Errorf("%w (the key %s has changed)", ErrFound, discreet.Key(written, o.KeyNames))
		}
		return fmt.Errorf("keys such as %s have changed, perhaps because hash fields expired", key)
	case changes > 0 && o.KeysVanish && t.underLoad:
		return fmt.Errorf("the key %s has changed, perhaps by expiry or eviction", key)
	}
	return nil
}

// track starts a watch. One on a replica gives the measured server no more work.
func (g *Guard) track(ctx context.Context, onReplica bool) (*tracking, error) {
	prefix, loaded := []byte(g.o.Prefix), g.loaded
	isOwn := func(key []byte) bool {
		return admin.IsLock(key) || (loaded && len(prefix) > 0 && bytes.HasPrefix(key, prefix))
	}
	return startTracking(ctx, g.target.Cluster.Access(), isOwn, loaded, onReplica)
}
