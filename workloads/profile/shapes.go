package profile

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/workloads"
)

// The numbers of classes that become shapes. A class becomes one or two.
const (
	maxClasses   = 800 // of all groups, beyond leastClasses each
	leastClasses = 4
)

// A class that has at most fewClassKeys keys in the workload, each of at least
// bigKeyBytes, is scaled by the size of its keys as well as by their number.
const (
	fewClassKeys = 20
	bigKeyBytes  = 4 << 10
)

// toleratedShare is the share of a class's memory that is not worth a second shape, or
// another number of elements.
const toleratedShare = 0.005

// shapeRow is a row of a family's shapes.
type shapeRow struct {
	workloads.Shape
	class *template.Class // that it imitates; nil if it is made from a log
}

func formatRows(rows []shapeRow) string {
	return workloads.FormatShapes(lists.Map(rows, func(r shapeRow) workloads.Shape { return r.Shape }))
}

// shapeRows returns the shapes for the classes of a family of the compiled workload.
// keyBytes holds the lengths of some of its keys.
func (f *Fitted) shapeRows(in *workloads.Family, classes []*template.Class, keys int64, keyBytes []int, s Shape) (rows []shapeRow) {
	scale := float64(keys) / float64(keysOf(classes))
	excess := 0.0
	if s.MemoryBytes {
		excess = nameExcess(s.Model, classes, keyBytes)
	}
	owed, left := 0.0, keys
	for i, c := range classes {
		owed += float64(c.Keys) * scale
		count := max(0, int64(math.Round(owed)))
		big := float64(c.Bytes)*scale >= bigKeyBytes && c.Bytes/c.Keys >= bigKeyBytes
		if big {
			count = max(count, 1)
		}
		if count = min(count, left); i == len(classes)-1 {
			count = left
		}
		if count == 0 {
			continue
		}
		owed -= float64(count)
		left -= count
		growth := 1.0
		if big && count <= fewClassKeys {
			growth = float64(c.Keys) * scale / float64(count)
		}
		for _, shape := range f.shapesOf(c, in.Type, count, growth, excess, s) {
			if c.Placed && in.Slots != "" {
				shape.Slot = int64(c.Slot)
			}
			rows = append(rows, shapeRow{shape, c})
		}
	}
	return rows
}

func keysOf(classes []*template.Class) uint64 {
	return lists.SumOf(classes, func(c *template.Class) uint64 { return c.Keys })
}

func meanKeyBytes(c *template.Class) int { return int((c.KeyBytes + c.Keys/2) / c.Keys) }

// nameExcess returns how much more memory a key of the workload takes for its name
// than an original one, on average. The values make up for it.
func nameExcess(model *rdb.Estimator, classes []*template.Class, keyBytes []int) float64 {
	name := func(length int) float64 { return float64(model.String(length, 1, true)) }
	original := lists.SumOf(classes, func(c *template.Class) float64 { return float64(c.Keys) * name(meanKeyBytes(c)) })
	return lists.SumOf(keyBytes, name)/float64(len(keyBytes)) - original/float64(keysOf(classes))
}

// shapesOf returns the shapes for count keys that are growth times as large as those of a class.
func (f *Fitted) shapesOf(c *template.Class, kind workloads.Type, count int64, growth, excess float64, s Shape) []workloads.Shape {
	v := valueSearch{
		model:    s.Model,
		kind:     kind,
		encoding: c.Encoding,
		shared:   c.Shared,
		keyBytes: meanKeyBytes(c),
		expires:  2*c.Expiring > c.Keys,
		elements: 1,
		target:   growth*f.bytesOf(c)/float64(c.Keys) - excess,
	}
	if kind != workloads.String {
		v.elements = int64(min(max(1, math.Round(growth*elementsOf(c, kind))), workloads.MaxShapeElements))
	}
	shapes := []workloads.Shape{{Keys: count, Elements: v.elements, Slot: workloads.NoSlot}}
	switch {
	case c.Bytes == 0:
		shapes[0].Bytes = assumedBytes * v.elements
		f.note("keys without a size get values of %d bytes", assumedBytes)
	case !s.MemoryBytes:
		shapes[0].Bytes = int64(min(math.Round(v.target), float64(form{maxBytes: workloads.MaxValueBytes}.mostBytes(v.elements))))
	default:
		shapes = v.divide(count)
		for _, shape := range shapes {
			if isPacked(c.Encoding) && kind != workloads.List && kind != workloads.String && !s.Model.Packs(shape.Built(kind)) {
				f.packedElements[kind] = max(f.packedElements[kind], shape.Elements)
			}
		}
	}
	given, keys := int64(0), int64(0)
	for i := range shapes {
		keys += shapes[i].Keys
		shapes[i].Expiring = int64(math.Round(float64(keys)*float64(c.Expiring)/float64(c.Keys))) - given
		given += shapes[i].Expiring
	}
	return shapes
}

// divide returns one or two shapes with count keys, whose mean memory is the target.
func (v *valueSearch) divide(count int64) []workloads.Shape {
	smaller, larger, share := v.find()
	smaller, larger = v.shortened(smaller), v.shortened(larger)
	step := v.memoryOf(larger) - v.memoryOf(smaller)
	if min(share, 1-share)*step < toleratedShare*v.target {
		share = math.Round(share)
	}
	larger.Keys = int64(math.Round(share * float64(count)))
	smaller.Keys = count - larger.Keys
	return slices.DeleteFunc([]workloads.Shape{larger, smaller}, func(s workloads.Shape) bool { return s.Keys == 0 })
}

// shortEntryBytes is the length of the values in a stream whose memory does not show it.
const shortEntryBytes = 8

// shortened gives a stream short values if it takes the same memory with them. A stream
// with few entries always does, and with long values it would soon need a second node.
func (v *valueSearch) shortened(s workloads.Shape) workloads.Shape {
	short := s
	short.Bytes = min(s.Bytes, shortEntryBytes*s.Elements)
	if v.kind == workloads.Stream && v.memoryOf(short) == v.memoryOf(s) {
		return short
	}
	return s
}

// preloadTTLs returns the times to live that the preload gives the keys of a
// template: from half of the longest in their class to all of it, and at least half
// a minute, so that the keys outlast a short preload.
func preloadTTLs(t *template.Stats, addedSeconds int) string {
	keys := t.TTLs
	keys[keyset.TTLMinute] += keys[keyset.Expired]
	var parts []string
	for class := keyset.TTLMinute; class < keyset.TTLClasses; class++ {
		if keys[class] > 0 {
			parts = append(parts, fmt.Sprintf("%ds-%ds:%d", addedSeconds+ttlSeconds[class]/2, addedSeconds+ttlSeconds[class], keys[class]))
		}
	}
	return weightedList(parts)
}
