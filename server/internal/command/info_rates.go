package command

import (
	"sync"
	"sync/atomic"
)

// INFO shows rates, such as instantaneous_ops_per_sec. To compute them, the
// server reads its counters every sampleMillis, and keeps the last samplesKept
// values.
const (
	sampleMillis    = 250 // time between two samples; longer while the server is idle
	samplesKept     = 8
	maxSampleMillis = 2 * samplesKept * sampleMillis // older values are not used
)

// vitals holds figures for INFO that must be measured regularly.
type vitals struct {
	startup     int64 // memory in use when the server started
	peak        atomic.Int64
	expiryNanos atomic.Int64 // total time that the sweeps for expired keys have taken
	freed       atomic.Int64 // value of Footprint.Freed at the last CONFIG RESETSTAT
	unlinked    atomic.Int64 // number of large values that UNLINK has deleted since CONFIG RESETSTAT

	mu      sync.Mutex
	samples [samplesKept]counterSample // ring buffer; samples[next] is the oldest one
	next    int

	heapLimit heapLimit // guarded by Dispatcher.ticking
	garbage   garbage   // guarded by Dispatcher.ticking
}

// counterSample holds the values of some counters at one instant.
type counterSample struct {
	atMillis, commands, bytesIn, bytesOut int64
	primaryIn, replicasOut                int64 // bytes received from the primary, and sent to replicas
}

// notePeak updates the peak memory usage and returns it. `used` is the current
// usage.
func (w *vitals) notePeak(used int64) int64 {
	for {
		peak := w.peak.Load()
		if used <= peak {
			return peak
		}
		if w.peak.CompareAndSwap(peak, used) {
			return used
		}
	}
}

// rates holds the rates that INFO shows, per second.
type rates struct{ commands, bytesIn, bytesOut, primaryIn, replicasOut float64 }

// rates returns the mean rates over the kept samples.
func (w *vitals) rates() (r rates) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.samples[(w.next+samplesKept-1)%samplesKept]
	first := last
	for i := samplesKept - 2; i >= 0; i-- {
		s := w.samples[(w.next+i)%samplesKept]
		if s.atMillis == 0 || first != last && last.atMillis-s.atMillis > maxSampleMillis {
			break
		}
		first = s
	}
	seconds := float64(last.atMillis-first.atMillis) / 1000
	if seconds <= 0 {
		return rates{}
	}
	per := func(before, after int64) float64 { return max(0, float64(after-before)/seconds) }
	return rates{per(first.commands, last.commands), per(first.bytesIn, last.bytesIn), per(first.bytesOut, last.bytesOut),
		per(first.primaryIn, last.primaryIn), per(first.replicasOut, last.replicasOut)}
}

// sampleVitals reads the counters if sampleMillis have passed since the last
// sample. It then also measures the memory, and collects garbage if necessary.
func (d *Dispatcher) sampleVitals(nowMillis int64) {
	if !d.sampleCounters(nowMillis) {
		return
	}
	m, f := d.readMemory(), d.footprint()
	d.vitals.notePeak(d.measureMemory(m, f))
	d.tendGarbage(m, f)
}

// sampleCounters reads the counters if sampleMillis have passed since the last
// sample. It reports whether it has read them.
func (d *Dispatcher) sampleCounters(nowMillis int64) bool {
	w := &d.vitals
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.samples[(w.next+samplesKept-1)%samplesKept]
	if nowMillis-last.atMillis < sampleMillis {
		return false
	}
	in, out := d.Node.Traffic()
	w.samples[w.next] = counterSample{nowMillis, d.sum(commandsOf), in, out, d.received(), d.Node.ReplicaTraffic()}
	w.next = (w.next + 1) % samplesKept
	return true
}
