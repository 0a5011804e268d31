package workloads

import (
	"math"
	"slices"
)

// What a workload does not say of its writes. Package keysize has the sizes of all else.
const (
	unknownBytes    = 100 // assumed size of the data that a script writes
	streamNodeSlack = 100 // number of entries by which a stream may exceed MAXLEN ~
)

// Footprint estimates the memory of a family's keys on a server, in bytes.
type Footprint struct {
	First, Keys int64   // number of the family's first key in the workload, and number of its keys
	Preload     float64 // memory after the preload
	KeyBytes    float64 // memory of one key of a family, as the preload writes it
	Growth      []Growth
	// Samples holds the keys of some requests of a workload with commands. First is
	// then 0, and Keys the number of different keys that the commands may write.
	Samples [][]byte
}

// Growth describes how much memory the requests of an operation add to a
// family.
type Growth struct {
	PerRequest float64 // mean growth per request, over all operations
	Most       float64 // upper bound on the growth; +Inf: none
	Seconds    float64 // time to live of the added data; +Inf: it never expires
}

// keyWrite estimates what one command of a program writes to one of its keys, in bytes.
type keyWrite struct {
	data    string   // commands with the same data overwrite each other
	keys    float64  // without families: number of different keys; +Inf: every request has a new one
	samples [][]byte // without families: the keys of some requests
	share   float64  // of the command's request among those of the program

	bytes   float64   // added by a request that meets a new key or element
	most    float64   // bound on the sum of bytes, with those of the preload
	endless float64   // added by every request
	ttl     *lifetime // of what it adds; nil: forever
	unknown bool      // it may add any amount
}

// writesOf returns the writes of a program. Their sizes follow from the types of
// the families, or else from the arguments in a sample of requests.
func (w *Workload) writesOf(p *program) []keyWrite {
	if p.keyspace == nil {
		return w.typedWrites(p)
	}
	return w.sampledWrites(p)
}

// Footprints estimates the memory that the workload needs: for each family, or for
// each group of commands that write the same data. It leaves out what GrowthKnown
// reports as unknown.
func (w *Workload) Footprints() []Footprint {
	var all []Footprint
	index := map[string]int{}
	for i := range w.families {
		f := &w.families[i]
		index[f.data()] = i
		all = append(all, Footprint{First: f.first, Keys: f.keys, KeyBytes: f.footprint()})
	}
	footprintOf := func(write *keyWrite) *Footprint {
		if _, seen := index[write.data]; !seen {
			index[write.data] = len(all)
			all = append(all, Footprint{Keys: int64(min(write.keys, math.MaxInt64/2)), Samples: write.samples})
		}
		return &all[index[write.data]]
	}
	for _, p := range w.stages {
		if w.spec.StartEmpty {
			break
		}
		for _, write := range w.writesOf(p) {
			f := footprintOf(&write)
			requests := float64(p.stage.units*p.stage.requests) * write.share
			f.Preload = max(f.Preload, min(requests*write.bytes, write.most)) + requests*write.endless
		}
	}
	for _, write := range w.writesOf(w.load) {
		footprintOf(&write).addGrowth(&write)
	}
	return all
}

// addGrowth adds a write of the load.
func (f *Footprint) addGrowth(write *keyWrite) {
	seconds := math.Inf(1)
	if write.ttl != nil {
		seconds = write.ttl.mean()
	}
	if write.bytes != 0 {
		f.Growth = append(f.Growth, Growth{PerRequest: write.share * write.bytes, Most: max(0, write.most-f.Preload), Seconds: seconds})
	}
	if write.endless > 0 {
		f.Growth = append(f.Growth, Growth{PerRequest: write.share * write.endless, Most: math.Inf(1), Seconds: seconds})
	}
}

// GrowthKnown reports whether Footprints covers all that the load adds. It does not if
// the load runs scripts, stores results, or has commands that both add and remove elements.
func (w *Workload) GrowthKnown() bool { return w.growthKnown(w.load) }

// StageGrowthKnown is like GrowthKnown, for a stage of the preload.
func (w *Workload) StageGrowthKnown(stage int) bool { return w.growthKnown(w.stages[stage]) }

func (w *Workload) growthKnown(p *program) bool {
	return !slices.ContainsFunc(w.writesOf(p), func(write keyWrite) bool { return write.unknown })
}
