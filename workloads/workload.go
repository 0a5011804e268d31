package workloads

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// Ops returns the operations, indexed by request.Op. The last one is the
// preload.
func (w *Workload) Ops() []Operation { return w.ops }

func (w *Workload) preloadOp() request.Op { return request.Op(len(w.ops) - 1) }

// programs returns the load and the stages of the preload.
func (w *Workload) programs() []*program { return append([]*program{w.load}, w.stages...) }

// Keys returns the number of keys in the workload, not counting inserts.
func (w *Workload) Keys() int64 { return w.keys }

// HasCommands reports whether the workload has commands, instead of families and
// operations. What its keys hold is then unknown, and so is their number.
func (w *Workload) HasCommands() bool { return w.spec.Commands != nil }

// Verbatim reports whether the target should see the workload's commands and as
// little else as possible: its keys get no prefix, and stay.
func (w *Workload) Verbatim() bool { return w.HasCommands() && w.spec.Commands.Verbatim }

// Preloaded returns the number of keys that Preload writes.
func (w *Workload) Preloaded() int64 {
	if w.spec.StartEmpty || w.HasCommands() {
		return 0
	}
	return w.keys - w.absent
}

// Commands returns the sorted names of all commands that the workload sends,
// including the commands of the preload and of the receivers.
func (w *Workload) Commands() []string {
	var names []string
	for _, p := range w.programs() {
		for _, r := range p.requests {
			names = append(names, r.verbs()...)
		}
	}
	for _, s := range w.spec.Subscribers {
		names = append(names, s.Command)
	}
	if len(w.spec.Consumers) > 0 {
		names = append(names, "XACK", "XGROUP", request.ReadGroup)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// CommandsOf returns the names of the commands in one request of the load's operation with a
// name. It returns nil if there is no such operation, or if its requests differ in their commands.
func (w *Workload) CommandsOf(operation string) (names []string) {
	for _, r := range w.load.requests {
		if w.ops[r.op].Name != operation {
			continue
		}
		if names != nil && !slices.Equal(names, r.verbs()) {
			return nil
		}
		names = r.verbs()
	}
	return names
}

// Scripts returns the sources of the scripts that must be loaded before the
// run, in the order of their names.
func (w *Workload) Scripts() []string {
	return lists.Map(slices.Sorted(maps.Keys(w.spec.Scripts)), func(name string) string { return w.spec.Scripts[name] })
}

// Spec returns the spec with the options applied. It shares memory with the
// workload and must not be changed.
func (w *Workload) Spec() Spec { return w.spec }

// Seed returns the seed of the workload.
func (w *Workload) Seed() uint64 { return w.seed }

// DealsOut reports whether the streams divide the keys among themselves, as
// they do for sequential keys and for inserts, or whether command lines depend on
// their client. If so, exactly Options.Streams streams must run.
func (w *Workload) DealsOut() bool { return w.needsStreams }

// Key returns the i-th key, from 0 to Keys()-1.
func (w *Workload) Key(i int64) []byte { return w.AppendKey(nil, i) }

// AppendKey appends the i-th key to dst.
func (w *Workload) AppendKey(dst []byte, i int64) []byte {
	if i < 0 || i >= w.keys {
		panic(fmt.Sprintf("workloads: key index %d is out of range for %d keys", i, w.keys))
	}
	if keys := w.load.keyspace; keys != nil {
		dst, _ = keys.appendKey(dst, keys.first+i)
		return dst
	}
	f := w.familyOfKey(i)
	dst, _ = f.appendKey(dst, i-f.first)
	return dst
}

// familyOfKey returns the family of the i-th key.
func (w *Workload) familyOfKey(i int64) *family {
	return &w.families[sort.Search(len(w.families), func(f int) bool { return i < w.families[f].first+w.families[f].keys })]
}

// Schedule returns the due times of stream i of n. rate is the total for all
// streams, in requests a second. It returns nil for closed arrivals. Due times
// and contents have separate random generators, so that neither affects the
// other. An iteration has one due time for all of its requests.
func (w *Workload) Schedule(a Arrival, i, n int, rate float64) request.Schedule {
	return inBursts(newSchedule(a, w.seed, i, n, rate/w.Grouping().PerArrival), w.spec.Run.Burst, i, n)
}

// DataBytes estimates the bytes of keys and values that the preload writes,
// without the server's overhead.
func (w *Workload) DataBytes() int64 {
	if w.spec.StartEmpty {
		return 0
	}
	if w.HasCommands() {
		return int64(lists.SumOf(w.Footprints(), func(f Footprint) float64 { return f.Preload }))
	}
	total := 0.0
	for i := range w.families {
		f := &w.families[i]
		if f.absent {
			continue
		}
		value := f.valueBytes()
		if f.hasShapedSizes() {
			value = f.shaping.mean(func(s *Shape) float64 { return float64(s.Bytes + s.Elements*(s.Digits+s.fieldBytes(f.elements.kind))) })
		} else if f.elements.kind != String {
			value = f.elements.meanBytes(value)
		}
		total += float64(f.keys) * (f.meanKeyBytes() + value)
	}
	return int64(total)
}
