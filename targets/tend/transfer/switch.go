package transfer

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// Switch holds the conditions under which clients may switch to the target.
type Switch struct {
	// MaxLag is the highest lag of the target at which a switch is
	// attempted. The attempt pauses writes on the source.
	MaxLag time.Duration
	// Pause is how long, at most, the source pauses writes while the last
	// changes are copied. A second pause of the same length follows, during
	// which clients can switch. The source ends each pause by itself.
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
}

// switchRetry is the delay before the next attempt to switch, if one has taken
// too long. The source accepts writes in the meantime.
const switchRetry = 5 * time.Second

// switchOver makes the source delay (hold) all writes, copies the last changes,
// and announces that clients may switch to the target. If that takes too long,
// the source accepts writes again, and the copy continues.
//
//	hold writes ─► copy the rest ─► hold writes anew ─► still nothing left? ─► switch
//
// The source ends each pause by itself, so killing the copy only delays
// clients. The second pause gives them the full Switch.Pause to switch. It also
// lets switchOver copy any writes that the source accepted after the first
// pause expired.
func (f *follower) switchOver(ctx context.Context) (done bool, err error) {
	if time.Since(f.tried) < switchRetry {
		return false, nil
	}
	if err := checkServed(ctx, f.source.nodes, f.from.now.Load(), nil); err != nil { // perhaps a replica will soon replace its primary
		f.reportTrouble("slots", fmt.Errorf("clients cannot switch yet: %w", err))
		return false, nil
	}
	f.reportTrouble("slots", nil)
	f.tries++
	f.c.tell("the source holds writes while the remaining changes are copied")
	begun, before, pause := time.Now(), f.counts.Followed.Load(), f.c.Switch.Pause
	defer func() {
		if done {
			return
		}
		f.tried = time.Now()
		if err = errors.Join(err, f.release(ctx)); err == nil {
			f.c.tell(fmt.Sprintf("the remaining changes were not copied within %v; the source accepts writes again and copying continues", pause))
		}
	}()
	owners := f.from.now.Load()
	var held time.Time
	for _, limit := range []time.Duration{pause, pause / 2} {
		held = time.Now()
		if err := f.hold(ctx); err != nil {
			return false, err
		}
		if equal, err := f.catchUp(ctx, held.Add(limit)); err != nil || !equal {
			return false, err
		}
	}
	if err := f.from.refresh(ctx); err != nil || !sameOwners(owners, f.from.now.Load()) {
		return false, err
	}
	if err := f.c.refuseSwitch(ctx, f.source); err != nil {
		return false, err
	}
	now := time.Now()
	if now.After(held.Add(pause / 2)) { // clients would have too little time left to switch
		return false, nil
	}
	f.c.switched = &Switched{At: now, Until: held.Add(pause), Held: now.Sub(begun), Tries: f.tries, Rest: f.counts.Followed.Load() - before}
	return true, nil
}

// catchUp copies changes until the target has everything or the deadline
// passes, and reports whether the target has everything.
func (f *follower) catchUp(ctx context.Context, until time.Time) (equal bool, err error) {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	for ctx.Err() == nil {
		m := f.measure(ctx)
		noted := f.reached(m)
		if err := f.round(ctx, time.Time{}); err != nil {
			if ctx.Err() != nil {
				break
			}
			return false, err
		}
		if f.mustReadAgain() {
			return false, nil
		}
		if noted {
			return true, nil
		}
		_ = nodes.Pause(ctx, time.Millisecond)
	}
	return false, nil
}

func sameOwners(a, b *slot.Topology) bool {
	for s := range slot.Slot(slot.DefaultCount) {
		if a.Owner(s) != b.Owner(s) {
			return false
		}
	}
	return true
}

// hold pauses writes on every source primary for Switch.Pause.
func (f *follower) hold(ctx context.Context) error {
	millis := strconv.FormatInt(f.c.Switch.Pause.Milliseconds(), 10)
	if err := f.sendToPrimaries(ctx, "CLIENT", "PAUSE", millis, "WRITE"); err != nil {
		return fmt.Errorf("the source cannot hold writes: %w", err)
	}
	return nil
}

// release lets the source accept writes again.
func (f *follower) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerLimit)
	defer cancel()
	return f.sendToPrimaries(ctx, "CLIENT", "UNPAUSE")
}

// sendToPrimaries sends a command to all source primaries concurrently.
func (f *follower) sendToPrimaries(ctx context.Context, words ...any) error {
	_, err := nodes.AskServing(f.from.now.Load(), func(i int) (any, error) { return f.source.nodes.Do(ctx, i, words...) })
	return err
}
