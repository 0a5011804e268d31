package ranges

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// world simulates a migration with a source and a target, in which random
// things go wrong. Messages are late or lost, the target is suspended, an
// operator cancels the migration, or FLUSHALL runs. Clients write all the time.
// Each write adds one to a value, so that a lost write can be seen.
type world struct {
	random  *rand.Rand
	now     int64
	exports exporting
	imports importing

	toTarget, toSource []any // events and writes on their way to the target and to the source
	cut                bool  // the connection is broken
	sourceHears        bool  // the source has noticed that the connection is broken
	targetHears        bool  // the target has noticed that the connection is broken
	asleep             bool  // the target is suspended

	here, there           map[int]int // the data of the source and of the target
	streams               bool        // the source sends new writes to the target
	held                  bool        // the source holds writes back
	lostMillis            int64       // time at which the source lost the connection after the grant; 0: it did not
	ownsHere, ownsThere   bool
	epochHere, epochThere int
	acknowledged          map[int]int
	trace                 []string
}

type write struct{ key, value int }

func (w *world) note(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%6d  ", w.now)+fmt.Sprintf(format, args...))
}

func (w *world) source(e Event) {
	before := w.exports.state
	action := w.exports.step(e, "refused", w.now)
	if w.exports.state != before {
		w.note("source: %s -> %s (%s)", before, w.exports.state, w.exports.message)
	}
	if w.exports.lost && w.lostMillis == 0 {
		w.lostMillis = w.now
	}
	switch action {
	case Copy:
		for key, value := range w.here {
			w.toTarget = append(w.toTarget, write{key, value})
		}
		w.streams = true
		w.toTarget = append(w.toTarget, CopyReceived) // Copied follows at any later time
	case Hold:
		w.held = true
		w.source(Held)
	case TellPaused:
		w.toTarget = append(w.toTarget, PauseReceived)
	case Grant:
		w.toTarget = append(w.toTarget, GrantReceived)
	case Close:
		w.cut = true
	case Reclaim:
		w.epochHere = max(w.epochHere, w.epochThere) + 1
		w.held = false
	case Release:
		w.held = false
	}
	if w.exports.state.Over() {
		w.streams, w.cut = false, true
	}
}

func (w *world) target(e Event) {
	before := w.imports.state
	action := w.imports.step(e, "refused", w.now)
	if w.imports.state != before {
		w.note("target: %s -> %s (%s)", before, w.imports.state, w.imports.message)
	}
	switch action {
	case AskPause:
		w.toSource = append(w.toSource, PauseAsked)
	case AskTakeover:
		w.toSource = append(w.toSource, TakeoverAsked)
	case TakeOver:
		w.ownsThere, w.epochThere = true, w.epochHere+1
		w.target(TookOver)
	case CleanUp:
		clear(w.there)
		w.cut = true
		w.target(CleanedUp)
	}
}

// gossip compares the two nodes' claims to the slots. The claim with the lower
// epoch loses.
func (w *world) gossip() {
	switch {
	case w.asleep:
	case w.ownsThere && w.ownsHere && w.epochThere > w.epochHere:
		w.ownsHere = false
		w.source(Taken)
		clear(w.here)
	case w.ownsThere && w.ownsHere:
		w.ownsThere = false
		clear(w.there)
	case w.lostMillis != 0 && w.now > w.lostMillis+leaseMillis && w.ownsHere:
		w.source(NotTaken)
	}
}

// write adds one to a random key, at the node that owns the slots.
func (w *world) write() {
	key := w.random.IntN(3)
	switch {
	case w.ownsHere && !w.held:
		w.here[key]++
		w.acknowledged[key]++
		if w.streams {
			w.toTarget = append(w.toTarget, write{key, w.here[key]})
		}
	case w.ownsThere && !w.asleep && !w.ownsHere: // the source redirects clients to the target
		w.there[key]++
		w.acknowledged[key]++
	}
}

// deliver passes the next message to each node, or informs it of a broken
// connection.
func (w *world) deliver() {
	if len(w.toTarget) > 0 && !w.asleep && w.imports.state < CleaningUp {
		next := w.toTarget[0]
		w.toTarget = w.toTarget[1:]
		switch next := next.(type) {
		case write:
			w.there[next.key] = next.value
		case Event:
			w.target(next)
		}
	} else if w.cut && !w.targetHears && !w.asleep {
		w.targetHears = true
		w.target(Lost)
	}
	if len(w.toSource) > 0 && !w.cut {
		next := w.toSource[0].(Event)
		w.toSource = w.toSource[1:]
		w.source(next)
	} else if w.cut && !w.sourceHears {
		w.sourceHears = true
		w.source(Lost)
	}
}

func (w *world) randomStep() {
	switch n := w.random.IntN(400); {
	case n < 120:
		w.write()
	case n < 300:
		w.deliver()
	case n < 330:
		w.gossip()
	case n < 350 && w.exports.state == WaitingToPause && !w.held:
		w.source(Drained)
	case n < 380:
		w.now += int64(w.random.IntN(300))
		w.exports.heardMillis, w.imports.heardMillis = w.now, w.now
		w.source(Ticked)
		if !w.asleep {
			w.target(Ticked)
		}
	case n < 384:
		w.now += int64(w.random.IntN(10_000))
	case n < 388:
		w.asleep = !w.asleep
	case n == 388:
		w.note("cancel")
		w.source(CancelOrdered)
	case n == 389:
		w.note("cut")
		w.cut = true
	case n > 390:
		w.source(Copied)
	case n == 390 && !w.ownsThere:
		w.note("the target is flushed")
		w.target(Emptied)
	}
}

// TestNoAcknowledgedWriteIsLost simulates migrations that fail in every state.
// In the end, one node must own the slots, and must have every acknowledged
// write.
func TestNoAcknowledgedWriteIsLost(t *testing.T) {
	t.Parallel()
	ends := map[string]int{}
	for seed := range uint64(5000) {
		w := &world{random: rand.New(rand.NewPCG(seed, 1)), now: 1, here: map[int]int{}, there: map[int]int{}, acknowledged: map[int]int{},
			ownsHere: true, epochHere: 1}
		w.imports.state = WaitingForAck
		w.source(Connected)
		w.source(Authenticated)
		w.source(Established)
		w.target(Acknowledged)
		for range 300 {
			w.randomStep()
		}
		w.asleep = false
		for range 400 { // time for the migration to end, without new faults
			w.now += 100
			w.exports.heardMillis, w.imports.heardMillis = w.now, w.now
			w.source(Ticked)
			w.target(Ticked)
			w.deliver()
			if w.exports.state == WaitingToPause && !w.held {
				w.source(Drained)
			}
			w.gossip()
		}
		owner := w.here
		if !w.ownsHere {
			owner = w.there
		}
		fault := ""
		switch {
		case w.ownsHere == w.ownsThere:
			fault = fmt.Sprintf("source owns the slots: %v, target owns them: %v; want exactly one owner", w.ownsHere, w.ownsThere)
		case !w.exports.state.Over() || !w.imports.state.Over():
			fault = fmt.Sprintf("the migration did not end: the source is in state %s, the target in %s", w.exports.state, w.imports.state)
		case w.held:
			fault = "writes are still held after the migration ended"
		case fmt.Sprint(owner) != fmt.Sprint(w.acknowledged):
			fault = fmt.Sprintf("the owner has %v, but the acknowledged writes are %v", owner, w.acknowledged)
		}
		if fault != "" {
			for _, line := range w.trace {
				t.Log(line)
			}
			t.Fatalf("seed %d: %s", seed, fault)
		}
		ends[w.exports.state.String()+": "+w.exports.message]++
	}
	for _, want := range []string{"success: ", "cancelled: ", "failed: Timed out before streaming completed",
		"failed: The target was granted the slots and did not take them"} {
		if ends[want] == 0 {
			t.Errorf("no migration ended with %q; the outcomes were %v", want, ends)
		}
	}
}
