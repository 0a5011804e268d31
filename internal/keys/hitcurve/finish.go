package hitcurve

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Options says how a sample is simulated.
type Options struct {
	Server  Server
	WarmUp  float64 // the share of the accesses that is not counted; with 0, the cache starts empty or with the dump
	Samples int     // maxmemory-samples; 0: DefaultSamples
	Untimed bool    // the traffic has no times, so nothing expires or decays
	Dumped  Dumped
}

// Dumped says when the dump was made.
type Dumped uint8

// The times of a dump, relative to the traffic.
const (
	DumpedSometime Dumped = iota
	DumpedBefore
	DumpedAfter
)

// MinReads is the smallest number of counted reads from which a ratio is given. Its
// chance error is then up to 3 points.
const MinReads = 1000

// ErrFewReads is the error for traffic with fewer than MinReads after the warm-up.
var ErrFewReads = errors.New("too few reads for a hit ratio")

// Facts describes the traffic and its sample.
type Facts struct {
	Reads          int64   `json:"reads"`
	Writes         int64   `json:"writes"`
	Seconds        float64 `json:"seconds"`
	CountedReads   int64   `json:"counted_reads"` // after the warm-up, and without FollowUps
	CountedSeconds float64 `json:"counted_seconds"`

	Rate        float64 `json:"sampling_rate"`
	SampledKeys int     `json:"sampled_keys"`
	HotKeys     int     `json:"hot_keys"`
	// Unsampled is the share of the counted reads by which the sample falls short of its
	// rate. They belong to hot keys outside the sample, and count as hits.
	Unsampled float64 `json:"unsampled_reads"`

	Sizes    Sources `json:"keys_by_source_of_size"`
	Assumed  int64   `json:"keys_assumed_to_exist"`  // only read, and there is no dump
	Undumped int64   `json:"keys_not_in_dump"`       // only read, and the dump lacks them
	Borrowed int64   `json:"keys_with_borrowed_ttl"` // from a similarly named key
	Idle     int64   `json:"keys_only_in_dump"`

	// Updates counts the writes that follow a read, and change a value that the log had
	// written before.
	Updates int64 `json:"updates_after_reads"`
	// FollowUps counts the reads that a library adds to a request, such as a second look
	// after a miss. They count for keyspace_hits, but not for the application.
	FollowUps int64 `json:"follow_up_reads"`
	// ScannerReads counts the reads of key scanners, such as redis-cli --bigkeys. They are not
	// among Reads, and count in no hit ratio.
	ScannerReads int64 `json:"key_scanner_reads"`

	FieldCache *FieldCache `json:"hashes_filled_by_field,omitempty"`

	Growth  *Growth  `json:"growing_collections,omitempty"`
	Partial int64    `json:"keys_with_unknown_earlier_parts"`    // the log adds to them, and there is no dump
	Opaque  []Opaque `json:"commands_that_hide_sizes,omitempty"` // the weightiest first
}

// Sample is recorded traffic that is ready for simulations, which may run at the same
// time.
type Sample struct {
	Facts
	*Recorder
	Recorded     Recorded
	dumped       Dumped
	delays       []uint32 // from a miss to its fill, by pattern
	hotPeaks     []int64  // as hotBytes, at the end of the log
	memory       memoryModel
	baseBytes    int64
	samples      int
	timed, cold  bool
	from, middle mark     // where the counted part and its second half begin
	preloaded    []uint32 // the keys that are in the cache at the start
	hotBytes     []int64  // by node
	hotMisses    [causes]float64
}

// sortIdleKeys orders the keys that only the dump has. They arrive as its reading threads
// happen to run, and a key's position decides when a simulation evicts it.
func (r *Recorder) sortIdleKeys() {
	used := 0
	for i := range r.events {
		used = max(used, int(r.events[i].key)+1)
	}
	slices.SortFunc(r.keys[used:], func(a, b key) int { return cmp.Compare(a.hash, b.hash) })
}

// Finish ends the recording.
func (r *Recorder) Finish(o Options) (*Sample, error) {
	if r.now.reads == 0 {
		return nil, fmt.Errorf("%w: the traffic has none", ErrFewReads)
	}
	r.index = nil
	r.sortIdleKeys()
	r.now.event = len(r.events)
	s := &Sample{
		Recorder: r, memory: newMemoryModel(o.Server.Info, r.owners != nil), baseBytes: o.Server.BaseBytes,
		samples: cmp.Or(o.Samples, DefaultSamples), timed: !o.Untimed, cold: o.WarmUp == 0,
		from: r.markAt(o.WarmUp), middle: r.markAt((o.WarmUp + 1) / 2), hotBytes: make([]int64, len(r.nodeReads)),
		hotPeaks: make([]int64, len(r.nodeReads)), dumped: o.Dumped, delays: lists.Map(r.patterns.all, (*pattern).fillDelay),
	}
	if counted := round(r.now.requests() - s.from.requests()); counted < MinReads {
		return nil, fmt.Errorf("%w: %s after the warm-up, want %s; record for longer",
			ErrFewReads, human.Count(counted), human.Count(MinReads))
	}
	sources, err := r.complete(o.Server)
	if err != nil {
		return nil, err
	}
	s.resolve()
	s.describe(sources)
	s.addHotKeys(o.WarmUp)
	s.describeParts()
	s.describeFields()
	s.describeRecorded()
	for i := range r.keys {
		if k := &r.keys[i]; k.dump.form == dumped && (!k.newcomer || o.Dumped == DumpedBefore) {
			s.preloaded = append(s.preloaded, uint32(i))
		}
	}
	// The keys that the log uses come first in r.keys, but must have no advantage.
	slices.SortFunc(s.preloaded, func(a, b uint32) int { return cmp.Compare(r.keys[a].hash, r.keys[b].hash) })
	return s, nil
}

func (r *Recorder) markAt(share float64) mark {
	return r.marks[min(round(share*float64(r.now.accesses)/float64(r.markEvery)), int64(len(r.marks)-1))]
}

// hotKeys returns the hot keys in a fixed order.
func (r *Recorder) hotKeys() []*hotKey {
	return slices.SortedFunc(maps.Values(r.hot), func(a, b *hotKey) int { return cmp.Compare(a.hash, b.hash) })
}

// ttlOf returns the time to live that a simulation uses.
func (s *Sample) ttlOf(ttl lifetime) lifetime {
	if !s.timed && ttl != forever {
		return longest
	}
	return ttl
}

func (s *Sample) describe(sources Sources) {
	end := &s.now
	s.Facts = Facts{
		Reads: end.reads, Writes: s.writes, Seconds: float64(end.tick-s.marks[0].tick) / ticksPerSecond,
		CountedReads: round(end.requests() - s.from.requests()), CountedSeconds: float64(end.tick-s.from.tick) / ticksPerSecond,
		Rate: s.rate(), SampledKeys: len(s.keys), HotKeys: len(s.hot), Sizes: sources, FollowUps: round(end.dismissed),
		ScannerReads: s.scannerReads,
	}
	reads := 0.0
	for _, e := range s.events[s.from.event:] {
		if e.action.reads() {
			reads += float64(e.times)
		}
	}
	s.Unsampled = max(0, 1-(reads/s.Rate+float64(end.hotReads-s.from.hotReads))/float64(s.CountedReads))
	updates := 0.0
	for i := range s.events {
		if s.events[i].action == rewrite {
			updates++
		}
	}
	s.Updates = round(updates / s.Rate)
	var onlyRead, idle, borrowed float64
	s.eachKey(func(k *key, weight float64) {
		if k.borrowed {
			borrowed += weight
		}
		if !k.seen && k.dump.form == dumped {
			idle += weight
		} else if k.assumed && !k.stored && k.dump.form != dumped {
			onlyRead += weight
		}
	})
	s.Idle = round(idle)
	s.Borrowed = round(borrowed)
	if s.hasDump {
		s.Undumped = round(onlyRead)
	} else {
		s.Assumed = round(onlyRead)
	}
}

// addHotKeys adds up the memory of the hot keys, and their counted misses. A key that
// grows has the size that it reaches in the middle of the counted requests.
func (s *Sample) addHotKeys(warmUp float64) {
	for cause, n := range s.now.hotMisses {
		s.hotMisses[cause] = float64(n - s.from.hotMisses[cause])
	}
	for _, h := range s.hotKeys() {
		if !h.seen { // only a scanner polls it
			h.first = h.dump
		}
		if s.exists(&h.key) {
			first := float64(s.memory.bytesOf(&h.key, h.first))
			last := first
			if h.edits > 0 {
				last = float64(s.memoryAt(&h.key, h.now))
			}
			s.hotBytes[h.node] += round(first + (last-first)*(warmUp+1)/2)
			s.hotPeaks[h.node] += round(max(first, last))
		}
		if s.hasDump && h.dump.form != dumped && h.inheritedUntil > s.from.accesses {
			s.hotMisses[Absent] += float64(h.inherited) * float64(h.inheritedUntil-s.from.accesses) / float64(h.inheritedUntil)
		}
	}
}
