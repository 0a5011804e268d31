//go:build unix

package library

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"slotbench/internal/load/request"
)

func TestOffsetOfADriversClock(t *testing.T) {
	const hour = int64(time.Hour)
	for name, c := range map[string]struct {
		read      func(ours int64) int64
		want      int64
		exchanges int // 0: the clock is refused
	}{
		"the same":     {func(ours int64) int64 { return ours }, 0, 1},
		"ahead":        {func(ours int64) int64 { return ours + hour }, hour, offsetExchanges},
		"behind":       {func(ours int64) int64 { return ours - hour }, -hour, offsetExchanges},
		"microseconds": {read: func(ours int64) int64 { return ours / 1000 }},
		"stopped":      {read: func(int64) int64 { return 0 }},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		now, exchanges := 5*hour, 0
		after := func(least, spread int64) int64 {
			now += least + random.Int64N(spread)
			return now
		}
		got, err := measureOffset(func() (exchange, error) { // the way there is much slower than the way back
			exchanges++
			e := exchange{sent: now}
			e.taken = c.read(after(30_000, 900_000))
			e.done = c.read(after(0, 5000))
			e.read = after(5000, 20_000)
			return e, nil
		})
		if c.exchanges == 0 {
			if !errors.Is(err, errClock) {
				t.Errorf("%s: got %+v, %v; want a refusal", name, got, err)
			}
			continue
		}
		if wrong := max(got.nanos-c.want, c.want-got.nanos); err != nil || wrong > got.margin || got.margin > 30_000 || exchanges != c.exchanges {
			t.Errorf("%s: got %+v, %v after %d exchanges; want %d within a margin of at most 30 µs, after %d", name, got, err, exchanges, c.want, c.exchanges)
		}
	}
}

func TestDriverWhoseClockIsAhead(t *testing.T) {
	d, err := open(t, "slept", 1)
	if err != nil {
		t.Fatal(err)
	}
	var seen counts
	tally, err := d.Run(t.Context(), request.Load{
		Streams: []request.Stream{{Source: &gets{}, Schedule: &every{nanos: 10_000}}}, Connections: 4, Requests: 100, Sink: &seen,
	})
	if err != nil || tally.Aborted != "" || seen.by[request.OK] != 100 || tally.DrainEnd-tally.Origin >= int64(time.Hour) {
		t.Errorf("error %v, tally %+v, status counts %v; want 100 answers, on our clock", err, tally, seen.by)
	}
}
