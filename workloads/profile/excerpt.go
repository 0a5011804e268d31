package profile

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// Excerpt describes keys in some slots, which stand for a part of a keyset.
type Excerpt struct {
	// Classes holds the keys that are imitated, the largest first. They may be more
	// than the excerpt has.
	Classes []*template.Class
	Keys    map[slot.Slot]float64 // how many keys the excerpt has in each of its slots
	Weight  float64               // its share of the requests; 0: it gets none
	// Compression is the factor by which LZF shrinks its values; up to 1, they are random.
	Compression float64
}

// FitExcerpts makes a workload with a family for each type in each excerpt. Its keys
// never expire. Of the shape, it uses only the name and the meaning of sizes. writes is
// the share of the requests that write, or 0 if that is unknown.
func FitExcerpts(s Shape, excerpts []Excerpt, writes float64) *workloads.Spec {
	f := &Fitted{packedElements: map[workloads.Type]int64{}, Spec: &workloads.Spec{
		Name:        s.Name,
		Description: "Has the shape of some slots of a keyspace, and none of its keys.",
		Source:      "fitted by loadgen rehearse",
	}}
	mix := &mixture{ops: map[[2]string]*typeMix{}, split: writes > 0}
	const resolution = 1e6 // of the share of writes
	t := &template.Stats{Ops: resolution, Writes: uint64(writes * resolution)}
	for _, e := range excerpts {
		byType := map[workloads.Type][]*template.Class{}
		for _, c := range e.Classes {
			lasting := *c
			lasting.Expiring = 0
			byType[typeOf(t, c.Kind)] = append(byType[typeOf(t, c.Kind)], &lasting)
		}
		for _, kind := range slices.Sorted(maps.Keys(byType)) {
			classes := byType[kind]
			share := float64(keysOf(classes)) / float64(keysOf(e.Classes))
			in := f.addExcerpt(e, classes, kind, share)
			if e.Weight > 0 {
				in.Weight = new(rounded(e.Weight * share * resolution))
				mix.add(in, t, classes, *in.Weight)
			}
		}
	}
	f.shapeFamilies(s)
	f.lengthenStrings()
	f.Spec.Operations = mix.operations()
	for kind, name := range map[workloads.Type]string{workloads.Hash: "hash", workloads.SortedSet: "zset"} {
		if elements := f.packedElements[kind]; elements > 0 {
			f.Spec.Run.Server = append(f.Spec.Run.Server, fmt.Sprintf("%s-max-listpack-entries %d", name, elements))
		}
	}
	slices.Sort(f.Spec.Run.Server)
	return f.Spec
}

// addExcerpt adds the family for the classes of one type, which have a share of an
// excerpt's keys. It changes the classes.
func (f *Fitted) addExcerpt(e Excerpt, classes []*template.Class, kind workloads.Type, share float64) *workloads.Family {
	bySlot := make([]uint32, slot.DefaultCount)
	slots := slices.Sorted(maps.Keys(e.Keys))
	total := lists.SumOf(slots, func(s slot.Slot) float64 { return e.Keys[s] })
	keys := max(1, math.Round(total*share))
	for _, c := range classes { // a rare type has a whole key, which must be smaller to keep the bytes
		c.Bytes = uint64(float64(c.Bytes) * total * share / keys)
		c.Elements = uint64(float64(c.Elements) * total * share / keys)
	}
	sum, given := 0.0, uint32(0)
	for _, s := range slots {
		sum += e.Keys[s]
		bySlot[s] = uint32(math.Round(keys*sum/total)) - given
		given += bySlot[s]
	}
	name := keyPrefix(len(f.Spec.Families))
	in := workloads.Family{Name: name, Key: name + ":%[member]d-%[slot]s", Type: kind, Share: &keys, Slots: plainSlots(bySlot)}
	if e.Compression > 1 {
		const highest = 100
		in.Content = fmt.Sprintf("compressible:%.3g", min(e.Compression, highest))
	}
	padKeys(&in, keys*float64(slot.DefaultCount)/float64(len(slots)), classes)
	f.Spec.Keys += int64(keys)
	f.Spec.Families = append(f.Spec.Families, in)
	f.classes = append(f.classes, classes)
	return &f.Spec.Families[len(f.Spec.Families)-1]
}

// lengthenStrings gives a family of one string its real length, if that is more than
// requests should write.
func (f *Fitted) lengthenStrings() {
	for i, classes := range f.classes {
		if c := classes[0]; keysOf(classes) == 1 && c.Kind == rdb.String && c.Bytes > workloads.MaxValueBytes {
			bytes := int64(min(c.Bytes, workloads.MaxShapeString))
			f.Spec.Families[i].Shapes = workloads.FormatShapes([]workloads.Shape{{Keys: 1, Elements: 1, Bytes: bytes, Slot: workloads.NoSlot}})
		}
	}
}
