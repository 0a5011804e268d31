package keycopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// Switch holds the conditions under which clients may switch to the target.
type Switch struct {
	// MaxLag is the highest lag of the target at which a switch is
	// attempted. The attempt pauses writes on the source.
	MaxLag time.Duration
	// Pause is how long, at most, the source pauses writes while the last
	// changes are copied. After that, it stays paused. Only if the copy leaves keys
	// behind, which others still need, does it end a second pause of this length by itself.
	Pause time.Duration
}

// Switched describes the switch of clients to the target. Clients may use the
// target from the time At, because the target then has all writes that the
// source has acknowledged.
type Switched struct {
	At    time.Time     `json:"at"`
	Until time.Time     `json:"until"`        // when the source's write pause ends
	Held  time.Duration `json:"held_nanos"`   // how long writes had been paused before At
	Tries int           `json:"tries"`        // number of attempts, including this one
	Rest  int64         `json:"keys_at_last"` // keys that were copied while writes were paused
	// StaysPaused holds the addresses of the source's primaries, which hold writes until they get CLIENT
	// UNPAUSE. It is empty if the copy has left keys behind, so that the pause ends soon.
	StaysPaused []string `json:"stays_paused,omitempty"`
}

// The limits of a switch.
const (
	// switchRetry is the delay before the next attempt to switch, if one has
	// failed. The source accepts writes in the meantime.
	switchRetry = 5 * time.Second
	// Before the pause, up to lastRounds rounds copy what has changed during the
	// checks, until one takes less than quickRound.
	lastRounds = 10
	quickRound = 10 * time.Millisecond
	// strayLimit is how long a replica that has left the source may take to say
	// whether it has become a primary.
	strayLimit = 500 * time.Millisecond
	// lastingPause stands for a pause without an end, which CLIENT PAUSE does not offer.
	lastingPause = 365 * 24 * time.Hour
)

// switchOver makes the source delay (hold) all writes, copies the last changes,
// and reports whether clients may switch to the target. If that takes too long,
// the source accepts writes again, and the copy continues.
//
//	check everything ─► hold writes ─► copy the rest ─► hold writes anew ─► check what has changed ─► switch
//
// The source ends both pauses by itself, so killing the copy before the switch only
// delays clients. The second pause lets switchOver copy any writes that the source
// accepted after the first had expired. At the switch, the pause becomes a lasting
// one, since nobody knows how long clients take to leave the source.
func (f *follower) switchOver(ctx context.Context) (done bool, err error) {
	if time.Since(f.tried) < switchRetry {
		return false, nil
	}
	if err := f.source.checkServed(ctx, f.from); err != nil { // perhaps a replica will soon replace its primary
		f.reportTrouble("slots", fmt.Errorf("clients cannot switch yet: %w", err))
		return false, nil
	}
	f.reportTrouble("slots", nil)
	if ready, err := f.prepareSwitch(ctx); !ready {
		return false, err
	}
	f.tries++
	f.c.tell("the source holds writes while the remaining changes are copied")
	err = f.pauseAndFinish(ctx)
	if err == nil {
		return true, nil
	}
	f.tried = time.Now()
	released := f.c.releaseSource(ctx)
	if _, notNow := errors.AsType[errNotNow](err); !notNow || released != nil {
		return false, errors.Join(err, released)
	}
	f.c.tell(fmt.Sprintf("%v; the source accepts writes again and copying continues", err))
	return false, nil
}

// prepareSwitch does everything that takes time while the source still accepts
// writes. It reports whether the target is close enough for a pause.
func (f *follower) prepareSwitch(ctx context.Context) (ready bool, err error) {
	f.c.prober.awaitAfter(ctx)
	if len(f.c.unreadSlots()) > 0 { // they are served now
		f.readAgain()
		return false, nil
	}
	source := func(ctx context.Context) (*sourceFacts, error) { return f.sourceFacts(ctx), nil }
	if err := f.c.establish(ctx, f.source, ending{source: source}); err != nil {
		return false, err
	}
	f.besideKeys.Store(false)
	if err := f.c.refuseSwitch(ctx, f.source); err != nil {
		return false, err
	}
	if err := f.c.journal.sync(); err != nil {
		return false, err
	}
	if err := f.watchPrimaries(ctx); err != nil {
		return false, err
	}
	for range lastRounds {
		begun := time.Now()
		if err := f.round(ctx, time.Time{}); err != nil {
			return false, err
		}
		took := time.Since(begun)
		if ready = took <= max(quickRound, f.c.Switch.MaxLag); took < quickRound {
			break
		}
	}
	return ready && f.hearsAll() && !f.mustReadAgain() && f.c.stale.isEmpty(), nil
}

// pauseAndFinish pauses the source, copies the rest, and establishes that the
// copy is done.
func (f *follower) pauseAndFinish(ctx context.Context) error {
	pause := f.c.Switch.Pause
	owners := f.from.now.Load()
	before := f.counts.Followed.Load()
	late := errNotNow{finding{text: fmt.Sprintf("the remaining changes were not copied and checked within %v", pause)}}
	begun := time.Now()
	var held time.Time
	for _, limit := range []time.Duration{pause, pause / 2} { // clients must have half of the second pause left
		held = time.Now()
		if err := f.c.holdSource(ctx, pause); err != nil {
			return err
		}
		if equal, err := f.catchUp(ctx, held.Add(limit)); err != nil {
			return err
		} else if f.mustReadAgain() || !f.c.stale.isEmpty() {
			return errNotNow{finding{text: "keys must be copied again"}}
		} else if !equal {
			return late
		}
	}
	limited, cancel := context.WithDeadline(ctx, held.Add(pause/2))
	defer cancel()
	var err error
	if f.besideKeys.Load() {
		err = f.c.refuseSwitch(limited, f.source)
	}
	lasts := !f.leavesKeysBehind(limited)
	if err == nil {
		source := func(ctx context.Context) (*sourceFacts, error) { return f.pausedFacts(ctx, owners) }
		err = f.c.establish(limited, f.source, ending{source: source, paused: true, hurried: true})
	}
	w := &Switched{Until: held.Add(pause), Tries: f.tries, Rest: f.counts.Followed.Load() - before}
	if err == nil && lasts {
		w.Until = time.Now().Add(lastingPause)
		w.StaysPaused = lists.Map(f.c.source.primaries, func(p primary) string { return p.Node })
		err = f.c.holdSource(ctx, lastingPause)
	}
	if ctx.Err() == nil && !time.Now().Before(held.Add(pause/2)) {
		return late
	}
	if err == nil {
		err = f.note(true)
	}
	if err == nil {
		w.At = time.Now()
		w.Held = w.At.Sub(begun)
		f.c.switched = w
	}
	return err
}

// leavesKeysBehind reports whether the source has keys that were not copied, or may have. Others then still need it.
func (f *follower) leavesKeysBehind(ctx context.Context) bool {
	if f.leftOut || f.counts.LeftOut.Load() > 0 {
		return true
	}
	if !slices.Contains(f.c.Without, Databases) { // so refuseSwitch has found none
		return false
	}
	keys, err := countOtherDatabases(ctx, f.source)
	return keys > 0 || err != nil
}

// sourceFacts returns the roles in the source, which has just been observed.
func (f *follower) sourceFacts(ctx context.Context) *sourceFacts {
	source := &f.c.source
	s := new(sourceFacts)
	for _, p := range source.primaries {
		state := p.info["master_failover_state"]
		s.nodes = append(s.nodes, sourceNode{addr: p.Node, isPrimary: p.isPrimary, failingOver: state != "" && state != "no-failover"})
	}
	// A primary is the last to learn that one of its replicas has taken over.
	connected := source.connected()
	for _, addr := range slices.Sorted(maps.Keys(source.replicas)) {
		if slices.Contains(connected, addr) {
			continue
		}
		if f.isPromoted(ctx, addr) {
			s.promoted = append(s.promoted, addr)
		}
	}
	return s
}

// isPromoted reports whether a replica that has left the source says that it has
// taken over. One that does not answer accepts no writes either, and is not asked
// again.
func (f *follower) isPromoted(ctx context.Context, addr string) bool {
	asking, cancel := context.WithTimeout(ctx, strayLimit)
	defer cancel()
	var reply []byte
	l, err := dial(asking, f.from.access, addr)
	if err == nil {
		defer l.Close()
		answer, failed := l.ask("INFO", "replication")
		reply, err = answer.Text, failed
	}
	if err != nil {
		delete(f.c.source.replicas, addr)
		return false
	}
	stray := primaryOf(serverinfo.Parse(string(reply)), time.Now())
	isPrimary, _ := stray.isPrimary.Get()
	return isPrimary && slices.ContainsFunc(f.c.source.primaries, func(p primary) bool { return stray.isHeirOf(&p.Origin) })
}

// pausedFacts is like sourceFacts, for a source whose owners were told to hold
// their writes.
func (f *follower) pausedFacts(ctx context.Context, owners *slot.Topology) (*sourceFacts, error) {
	s := f.sourceFacts(ctx)
	s.pause = &pauseFacts{sameOwners: sameOwners(owners, f.from.now.Load())}
	m := sourceOffsets{at: time.Now(), offsets: map[string]int64{}}
	for _, p := range f.c.source.primaries {
		offset, err := p.offset.Get()
		if err != nil {
			return nil, errNoOffset(p.Node, err)
		}
		m.offsets[p.Node] = offset
		s.pause.leaks = s.pause.leaks || p.info["paused_actions"] == "none" // only Valkey reports that
	}
	s.pause.heard = f.reached(m) // before the next line, since a watcher records a change before its offset
	changed := f.changed.count() > 0 || f.flushes.any()
	s.pause.leaks = s.pause.leaks || changed || f.mustReadAgain()
	return s, nil
}

// errNoOffset returns the error for a source that hides its replication offset.
func errNoOffset(addr string, why error) error {
	return fmt.Errorf("node %s of the source does not say how far its changes go, so no moment is safe for a switch: "+
		"%v, and it refuses ROLE", addr, why)
}

func sameOwners(a, b *slot.Topology) bool {
	for s := range slot.Slot(slot.DefaultCount) {
		if a.Owner(s) != b.Owner(s) {
			return false
		}
	}
	return true
}

// holdSource pauses writes on every source primary.
func (c *copying) holdSource(ctx context.Context, pause time.Duration) error {
	millis := strconv.FormatInt(pause.Milliseconds(), 10)
	if err := c.from.sendToPrimaries(ctx, "CLIENT", "PAUSE", millis, "WRITE"); err != nil {
		return fmt.Errorf("the source cannot hold writes: %w", err)
	}
	return nil
}

// releaseSource lets the source accept writes again.
func (c *copying) releaseSource(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), replyTimeout)
	defer cancel()
	if err := c.from.sendToPrimaries(ctx, "CLIENT", "UNPAUSE"); err != nil {
		return fmt.Errorf("the source may still hold writes, until its primaries get CLIENT UNPAUSE: %w", err)
	}
	return nil
}

// sendToPrimaries sends a command to all primaries concurrently.
func (r *route) sendToPrimaries(ctx context.Context, words ...any) error {
	_, err := nodes.AskServing(r.now.Load(), func(i int) (any, error) { return r.all.Do(ctx, i, words...) })
	return err
}
