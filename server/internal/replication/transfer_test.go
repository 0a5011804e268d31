package replication

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"

	"slotbench/server/internal/command"
)

// idle returns a delivery without an event loop.
func idle() *delivery { return &delivery{replica: command.Replica{Wake: func() {}}} }

// drain reads the whole snapshot for one replica, and returns it.
func drain(t *transfer, d *delivery) (got []byte) {
	r := t.readerOf(d)
	for !t.complete(r.Offset()) {
		got = append(got, r.Next()...)
		t.took(d, r.Offset())
	}
	return got
}

func TestTransferWaitsForTheSlowest(t *testing.T) {
	quick, slow, gone := idle(), idle(), idle()
	tr := newTransfer(true, []*delivery{quick, slow, gone})
	data := make([]byte, 3*aheadBytes)
	rand.NewChaCha8([32]byte{1}).Read(data)
	var working sync.WaitGroup
	written := 0 // only the writing goroutine uses this until all goroutines have ended
	working.Go(func() {
		for rest := data; len(rest) > 0; {
			n, err := tr.Write(rest[:min(len(rest), pieceBytes)])
			if err != nil {
				t.Error(err)
				return
			}
			rest, written = rest[n:], written+n
			tr.mu.Lock()
			behind := tr.largestLag()
			tr.mu.Unlock()
			if behind > aheadBytes {
				t.Errorf("after a write the slowest replica is %d bytes behind; want at most %d", behind, aheadBytes)
			}
		}
		tr.end()
	})
	var got [2][]byte
	working.Go(func() { got[0] = drain(tr, quick) })
	tr.leave(gone) // otherwise Write would wait for this replica forever
	working.Go(func() { got[1] = drain(tr, slow) })
	working.Wait()
	for i := range got {
		if !bytes.Equal(got[i], data) {
			t.Errorf("replica %d took %d bytes, which differ from the %d bytes written", i, len(got[i]), written)
		}
	}
}

func TestTransferEndsWithoutReplicas(t *testing.T) {
	for name, end := range map[string]func(*transfer, *delivery){
		"the last replica leaves": (*transfer).leave,
		"the node shuts down":     func(tr *transfer, _ *delivery) { tr.abandon() },
	} {
		d := idle()
		tr := newTransfer(true, []*delivery{d})
		failed := make(chan error)
		go func() {
			for {
				if _, err := tr.Write(make([]byte, pieceBytes)); err != nil {
					failed <- err
					return
				}
			}
		}()
		end(tr, d)
		if err := <-failed; !errors.Is(err, errNoReplicas) {
			t.Errorf("%s: Write returned %v; want errNoReplicas", name, err)
		}
	}
}
