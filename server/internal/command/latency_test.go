package command

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestDurationClasses(t *testing.T) {
	last := int64(-1)
	for class := range durationClasses {
		if top := classNanos(class); top <= last {
			t.Fatalf("class %d ends at %d ns, want more than the previous class's %d", class, top, last)
		} else {
			last = top
		}
	}
	random := rand.New(rand.NewPCG(1, 0))
	for range 100_000 {
		nanos := random.Int64N(int64(time.Minute)) >> random.IntN(36)
		class := durationClass(nanos)
		low := int64(-1)
		if class > 0 {
			low = classNanos(class - 1)
		}
		if top := classNanos(class); max(nanos, 1) > top || max(nanos, 1) <= low {
			t.Fatalf("%d ns is in class %d, which is %d … %d", nanos, class, low+1, top)
		} else if top > nanos+nanos/durationParts+1 {
			t.Fatalf("%d ns is in a class that ends at %d ns, want a tighter bound", nanos, top)
		}
	}
}

func TestPercentile(t *testing.T) {
	var counts [durationClasses]int64
	for nanos := int64(1); nanos <= 1000; nanos++ {
		counts[durationClass(nanos)]++
	}
	for share, want := range map[float64]int64{0.5: 500, 0.99: 990, 0.999: 999, 1: 1000} {
		if got := percentile(&counts, 1000, share); got < want || got > want+want/durationParts {
			t.Errorf("the %v quantile of 1 … 1000 ns is %d, want %d", share, got, want)
		}
	}
}

func TestLatencySpikes(t *testing.T) {
	var m latencyMonitor
	m.thresholdNanos.Store(1)
	for second := range int64(latencySpikes + 10) {
		m.note("e", second*1000, 5*int64(time.Millisecond))
		m.note("e", second*1000+999, second*int64(time.Millisecond))
	}
	e := m.events["e"]
	if len(e.spikes) != latencySpikes || e.spikes[0] != (spike{10, 10}) || e.spikes[latencySpikes-1].millis != latencySpikes+9 {
		t.Errorf("%d spikes are kept, the first %v, the last %v", len(e.spikes), e.spikes[0], e.spikes[len(e.spikes)-1])
	}
}

// TestExpirySpikes reports two sweeps for expired keys. One takes less time
// than the threshold, and one takes more.
func TestExpirySpikes(t *testing.T) {
	b := newTestContext(t, nil)
	b.NoteExpiry(1000, int64(time.Second))
	b.expect("LATENCY LATEST", "*0\r\n")
	b.SetLatencyThreshold(20)
	b.NoteExpiry(2000, int64(19*time.Millisecond))
	b.expect("LATENCY LATEST", "*0\r\n")
	b.NoteExpiry(3000, int64(21*time.Millisecond))
	b.expect("LATENCY HISTORY expire-cycle", "*1\r\n*2\r\n:3\r\n:21\r\n")
}
