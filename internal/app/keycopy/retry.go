package keycopy

import (
	"errors"
	"fmt"
	"strings"

	"slotbench/internal/redis/rdb"
)

// The error replies to RESTORE after which the copy can continue.
const (
	replyBusy    = "BUSYKEY"
	replyVersion = "DUMP payload version or checksum"
	replyFormat  = "Bad data format"
	replyType    = "unsupported type"        // Kvrocks's, for a stream
	replyNewer   = "unsupported rdb version" // Kvrocks's, for a stream of Redis 8
	replyMemory  = "OOM"
	replyTooLong = "invalid bulk length" // an argument is too long
)

// repliesTooLarge holds the error replies to a value that is too large for the
// target. The target may still be able to store other values.
var repliesTooLarge = []string{replyMemory, replyCloses, replyTooLong, "exceeds maximum allowed size"}

// replyCloses stands in for the reply when the server closes the connection,
// as servers do when a client exceeds certain limits.
const replyCloses = "the target closes the connection when the key is written: client-query-buffer-limit or maxmemory-clients may be too low"

// wholeTries is the number of attempts to send a value to a server that closes
// the connection each time.
const wholeTries = 3

// refusedCreate handles an error reply to the RESTORE of a new key. If the key
// exists now, another client has created it, and the copy no longer counts it
// as its own. The exception is a key that the copy read twice, and so may have
// created itself.
func (w *writer) refusedCreate(i *item, text string) {
	if strings.HasPrefix(text, replyBusy) && !w.c.owned.claimedTwice(i.key) {
		w.c.disown(i)
	}
}

// single writes one key that its batch could not write. It sends the key to the
// current owner of its slot.
func (w *writer) single(i *item) error {
	for {
		reply, err := w.redirecting.ask(i.key, wordExists, i.key)
		if err != nil {
			return err
		}
		if reply.IsError() {
			return fmt.Errorf("the target answers EXISTS with %q", reply.Text)
		}
		there := string(reply.Text) != "0"
		if err := w.settleSingle(i, there); err != nil {
			return err
		}
		act, err := w.c.judge(i, there)
		if act == doubted {
			act = w.c.rewrite(i)
		}
		if act == keep && !w.c.DryRun { // correct the log, which may list the key as written by the copy
			err = errors.Join(err, w.c.journal.record(EventKept, "", LogKey{Name: i.key}))
		}
		if err != nil || !act.writes() || w.c.DryRun {
			return err
		}
		if again, err := w.attempt(i, act, there); err != nil || !again {
			return err
		}
	}
}

// attempt writes one key once, and reports whether to try again. there reports
// whether the target had the key.
func (w *writer) attempt(i *item, act action, there bool) (again bool, err error) {
	logged := false
	defer func() {
		if _, ours := w.c.owned.find(i.key); err != nil && ours {
			w.c.abandon(i, act, logged)
		}
	}()
	if w.c.snapshot.needs(i.key, act, there) {
		if err := w.keepKeys([][]byte{i.key}, w.redirecting.ask); err != nil {
			return false, err
		}
	}
	number, err := w.c.journal.begin("", []LogKey{i.logKey(act)})
	if err != nil {
		return false, err
	}
	logged = true
	refusal, err := w.set(i, act)
	if err != nil {
		return false, err
	}
	if refusal == "" {
		w.c.acknowledge(i, there)
		return false, w.c.journal.written(number)
	}
	return w.refusal(i, refusal)
}

// set writes one key. If the target refuses, set returns its error
// reply as the refusal.
func (w *writer) set(i *item, act action) (refusal string, err error) {
	if rdb.OnlyDragonfly(i.payload) {
		return w.setDragonflyType(i, act)
	}
	inPieces := needsPieces(i)
	if !inPieces {
		refusal, err = w.whole(i, act)
		tooLong := strings.Contains(refusal, replyTooLong) || refusal == replyCloses
		if !tooLong || pieceCommands[kindOf(i)].add == nil {
			return refusal, err
		}
	}
	refusal, err = w.inPieces(i, act)
	forbidden := strings.HasPrefix(refusal, "NOPERM") || strings.Contains(refusal, "unknown command")
	if forbidden && w.cannotRestore(i) {
		return replyFormat + ": Dragonfly takes so long a list only in pieces: " + refusal, nil
	}
	if inPieces && (errors.Is(err, errNoPieces) || forbidden) {
		return w.whole(i, act)
	}
	return refusal, err
}

// whole writes one key with a single command.
func (w *writer) whole(i *item, act action) (refusal string, err error) {
	for try := 1; ; try++ {
		reply, err := w.redirecting.run(i.key, "RESTORE", singleCommand(w.restoreWords(i, act)), true)
		switch {
		case err == nil && reply.IsError():
			return string(reply.Text), nil
		case err == nil || w.redirecting.ctx.Err() != nil:
			return "", err
		case try == wholeTries && len(i.payload) > batchBytes:
			return replyCloses, nil
		case try == wholeTries:
			return "", err
		}
		if _, err := w.redirecting.ask(i.key, wordExists, i.key); err != nil { // blocks until a failed node has been replaced
			return "", err
		}
	}
}

// refusal decides what to do after an error reply to RESTORE, and reports
// whether to try again. A non-nil error ends the copy. If the result is false
// and nil, the copy continues without this key.
func (w *writer) refusal(i *item, text string) (again bool, err error) {
	isLarge := len(i.payload) > batchBytes
	switch {
	case strings.HasPrefix(text, replyBusy):
		w.refusedCreate(i, text)
		return true, nil
	case containsAny(text, replyVersion, replyFormat, replyType, replyNewer):
		if older := rdb.Older(i.payload); len(older) > 0 && &older[0] != &i.payload[0] {
			i.payload = older
			w.c.older.Store(true)
			return true, nil
		}
		return false, w.leave(i, text)
	case isLarge && containsAny(text, repliesTooLarge...):
		return false, w.leave(i, text)
	case strings.HasPrefix(text, replyMemory):
		return false, fmt.Errorf("the target has no memory left (%s): give it more, then start the copy again", text)
	}
	return false, fmt.Errorf("the target refuses the key %.200q: %s", i.key, text)
}

// leave records that the target cannot store a value. The copy continues without it,
// and fails at its end. A value that a copy wrote earlier stays, since it may be the only one left.
func (w *writer) leave(i *item, why string) error {
	event := EventRefused
	if i.over == byCopy {
		event = EventUnwritten
		w.c.owned.markUnsure(i.key)
		w.c.uncount(i)
	} else {
		w.c.disown(i)
	}
	w.c.refuse(i, strings.TrimPrefix(why, "ERR "))
	return w.c.journal.record(event, why, LogKey{Name: i.key})
}
