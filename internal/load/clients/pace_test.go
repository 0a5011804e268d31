package clients

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestPace opens connections to a server with one thread, on the simulated clock.
func TestPace(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct{ distance, jitter, handshake, within time.Duration }{
		"near, RSA 4096":     {ms, 0, 8 * ms, 20 * time.Second},
		"far, RSA 2048":      {300 * ms, 0, ms, 7 * time.Second},
		"far, RSA 4096":      {300 * ms, 0, 8 * ms, 25 * time.Second},
		"very far, RSA 4096": {900 * ms, 0, 8 * ms, 40 * time.Second},
		"a slow CPU":         {300 * ms, 0, 20 * ms, 60 * time.Second},
		"distance alone":     {300 * ms, 0, 0, 7 * time.Second},
		"jitter":             {300 * ms, 80 * ms, 0, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var freeAt, longest, arrivals time.Duration
			began := time.Now()
			dial := func() (any, error) {
				mu.Lock()
				now := time.Since(began)
				freeAt = max(freeAt, now) + c.handshake
				longest = max(longest, freeAt-now)
				arrivals++
				took := freeAt - now + c.distance + c.jitter*(arrivals*7%16)/16
				mu.Unlock()
				time.Sleep(took)
				return nil, nil
			}
			pace := NewPace()
			var all sync.WaitGroup
			for range 2400 {
				all.Go(func() { _, _ = Open(t.Context(), pace, dial) })
			}
			all.Wait()
			// A client of Redis may wait for two rounds of its event loop.
			if took := time.Since(began); longest > 250*ms || took > c.within {
				t.Errorf("%s: a queue of %s, and %s in all; want at most 250ms and %s", name, longest, took, c.within)
			}
		})
	}
}

// round opens as many connections at once as the pace allows, and returns their number.
func round(p *Pace) (n int) {
	for p.Begin() {
		n++
	}
	for range n {
		p.End(time.Second, true)
	}
	return n
}

func TestPaceRisesUpToTheBacklog(t *testing.T) {
	p := NewPace()
	for range 100 { // single connections prove nothing
		p.Begin()
		p.End(time.Second, true)
	}
	var rounds [20]int
	for i := range rounds {
		rounds[i] = round(p)
	}
	if rounds[0] != 8 || rounds[1] != 16 || rounds[19] != 256 {
		t.Errorf("rounds of %v, want 8, 16 and at last 256", rounds)
	}
	if p.Restart(); round(p) != 8 {
		t.Error("Restart has kept the limit")
	}
}

func TestOpenEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPace()
		for p.Begin() {
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := Open(ctx, p, func() (any, error) { return nil, io.EOF }); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the context's error", err)
		}
	})
}
