package clients

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestThreads(t *testing.T) {
	for w, want := range map[Work]int{
		{PerSec: 1250}:                      1,
		{PerSec: 30_000}:                    2,
		{PerSec: 90_000}:                    2, // the pools would become too small
		{PerSec: 90_000, Connections: 800}:  5,
		{PerSec: 90_000, Pipeline: 16}:      5,
		{PerSec: 290_000}:                   6, // two threads could not send that
		{PerSec: 1e9}:                       50,
		{PerSec: 15_000, TLS: true}:         2,
		{PerSec: 2000, Bytes: 1e6}:          5,
		{PerSec: 15_000, ReconnectEvery: 1}: 4,
		{PerSec: 100, Connections: 10_000}:  10,
		{Connections: 400}:                  16,
		{Connections: 4}:                    1,
	} {
		w.Connections = cmp.Or(w.Connections, 50)
		w.Pipeline = cmp.Or(w.Pipeline, 1)
		if got := w.Threads(); got != want {
			t.Errorf("%+v: %d threads, want %d", w, got, want)
		}
	}
	for perSec, want := range map[float64]int{500: 1, 9000: 5} {
		if got := Processes(perSec); got != want {
			t.Errorf("%g ops/s: %d processes, want %d", perSec, got, want)
		}
	}
}

func TestWaitP99AgreesWithASimulatedQueue(t *testing.T) {
	for _, places := range []int{1, 2, 6, leastPool, 50} {
		for _, load := range []float64{0.5, 0.8} {
			inFlight := load * float64(places)
			random := rand.New(rand.NewPCG(1, 2))
			free := make([]float64, places)
			waits := make([]float64, 50_000)
			now := 0.0
			for i := range waits {
				now += random.ExpFloat64() / inFlight
				waits[i] = max(0, free[i%places]-now)
				free[i%places] = now + waits[i] + 1
			}
			slices.Sort(waits)
			want := waits[len(waits)*99/100]
			if got := WaitP99(places, inFlight); math.Abs(got-want) > 0.05+0.25*want {
				t.Errorf("%d places at %g: %.2f, simulated %.2f", places, load, got, want)
			}
		}
	}
}

func TestAStandingQueueIsNoRoundTrip(t *testing.T) {
	step := Step{Connections: 200, Pipeline: 1, PerSec: 1198, Fastest: 140 * time.Millisecond}
	for _, lighter := range []Step{{Connections: 50, Pipeline: 1, PerSec: 405}, {Fastest: 121 * time.Millisecond}} {
		if step.Unqueued(lighter) {
			t.Errorf("no queue was found after %+v", lighter)
		}
	}
}

func TestQueue(t *testing.T) {
	step := func(connections int, perSec float64, fastestMillis int, brief bool) Step {
		return Step{Connections: connections, Pipeline: 1, PerSec: perSec, Fastest: time.Duration(fastestMillis) * time.Millisecond, Brief: brief}
	}
	for name, c := range map[string]struct {
		step, lighter Step
		queued, shown bool
	}{
		"even round trips":     {step(50, 490, 100, false), Step{}, false, true},
		"jitter":               {step(50, 468, 41, false), Step{}, true, false},
		"jitter, with a half":  {step(50, 468, 41, false), step(25, 240, 41, false), false, true},
		"a slow server":        {step(50, 60, 22, false), Step{}, true, true},
		"a short queue":        {step(200, 300, 503, false), step(50, 99, 503, false), true, true},
		"after a single round": {step(200, 300, 503, false), step(50, 75, 503, true), true, false},
	} {
		if queued, shown := c.step.Queue(c.lighter); queued != c.queued || shown != c.shown {
			t.Errorf("%s: queued %t, shown %t", name, queued, shown)
		}
	}
}

func TestSearchDoesNotMultiplyAStandingQueue(t *testing.T) {
	most := 0
	_, _, _, err := Search{From: 50, Most: MaxConnections}.Run(func(n int) (Step, error) {
		most = n
		s := Step{Connections: n, Pipeline: 1, PerSec: min(1500, 5*float64(n))}
		s.Fastest = s.Latency()
		return s, nil
	})
	if err != nil || most != 800 {
		t.Errorf("tried %d connections (%v), want 800", most, err)
	}
}

func TestSearch(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		trip, fastest      time.Duration
		limit, clientLimit float64
		most, accepts      int
		chance             float64 // added to the throughput of later steps
		tried              []int
		chosen             int
		unqueued           bool
	}{
		"a near server":        {trip: ms / 20, limit: 1e5, tried: []int{50, 200}, chosen: 50},
		"a gain by chance":     {trip: ms / 20, limit: 1e5, chance: 3e4, tried: []int{50, 200}, chosen: 50},
		"a large server":       {trip: ms / 5, limit: 2e6, tried: []int{50, 200, 800, 3200}, chosen: 800},
		"no spare connections": {trip: 20 * ms, limit: 1e4, tried: []int{50, 200, 800, 3200}, chosen: 800},
		"a gain of 5 %":        {trip: 20 * ms, limit: 5000, chance: 250, tried: []int{50, 200, 800}, chosen: 200},
		"uneven round trips":   {trip: 20 * ms, fastest: ms, limit: 2e4, tried: []int{50, 200, 800, 3200}, chosen: 800},
		"no limit":             {trip: 200 * ms, limit: 1e9, tried: []int{50, 200, 800, 3200}, chosen: 3200, unqueued: true},
		"little room":          {trip: 20 * ms, limit: 1e9, most: 220, tried: []int{50, 220}, chosen: 220, unqueued: true},
		"refused connections":  {trip: 20 * ms, limit: 1e9, accepts: 700, tried: []int{50, 200, 800}, chosen: 200, unqueued: true},
		"a slow server":        {trip: 10 * ms, limit: 100, tried: []int{50}, chosen: 50},
		"a busy client":        {trip: ms / 20, limit: 1e5, clientLimit: 1e5, tried: []int{50}, chosen: 50},
	} {
		var tried []int
		search := Search{From: 50, Most: cmp.Or(c.most, MaxConnections), Spread: 1.45}
		chosen, lighter, _, err := search.Run(func(n int) (Step, error) {
			s := Step{Connections: n, Pipeline: 1, Fastest: cmp.Or(c.fastest, c.trip)}
			s.PerSec = min(c.limit, float64(n)/c.trip.Seconds()) + c.chance*float64(len(tried))
			s.ClientBusy = s.PerSec == c.clientLimit
			s.ErrorShare = max(0, 1-float64(cmp.Or(c.accepts, n))/float64(n))
			tried = append(tried, n)
			return s, nil
		})
		if err != nil || !slices.Equal(tried, c.tried) || chosen.Connections != c.chosen || chosen.Unqueued(lighter) != c.unqueued {
			t.Errorf("%s: tried %v, chose %+v after %+v: %v", name, tried, chosen, lighter, err)
		}
	}
}
