package profile

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/workloads"
)

// The values of the keyset are compared with a sample of the values that the
// workload generates. These constants limit the number of keys in the sample
// and the total size of their requests.
const (
	sampledKeys  = 50_000
	sampledBytes = 256 << 20
)

// generated holds the sums over the keys that a workload generates.
type generated struct {
	keys, keyBytes []float64 // by group
	memory         memoryModel
	bySlot         []uint64
	tags           *sketch.Frequent
	distinct       template.Distinct
	valueBytes     []float64     // the bytes of string values, by group
	values         []float64     // the number of these values, by group
	sizes          [][65]float64 // the number of these values, by group and power-of-two size class
}

// Divergences compares the workload's keys with the keyset. It returns a
// notice for each property, beginning with the memory.
func Divergences(f *Fitted, w *workloads.Workload, s *keyset.Summary, shape Shape) notice.List {
	if len(f.Of) == 0 {
		return append(lists.Map(f.Notes, compared.New), f.notices...)
	}
	m := generateKeys(f, w, shape)
	made := int64(lists.Sum(m.keys))
	weights, lengths := 0.0, 0.0
	total := lists.SumOf(slices.Concat(f.Groups...), func(t *template.Template) float64 { return float64(t.Keys) })
	for i, group := range f.Groups {
		keys, keyBytes := 0.0, 0.0
		for _, t := range group {
			keys += float64(t.Keys)
			keyBytes += float64(t.KeyBytes)
		}
		weights += math.Abs(keys/total-m.keys[i]/float64(made)) / 2
		if m.keys[i] > 0 {
			lengths += keys / total * math.Abs(m.keyBytes[i]/m.keys[i]-keyBytes/keys)
		}
	}
	memory := notice.List{compared.New("memory: not compared, because the input does not say how much its keys take")}
	if shape.MemoryBytes {
		memory = m.memory.describe(made, s)
	}
	lines := []string{
		fmt.Sprintf("%s in %s, made from %s; the weights of key patterns differ by %s",
			human.Counted(made, "key"), countFamilies(len(f.Of)), human.Counted(s.Keys, "key"), human.Percent(weights)),
		fmt.Sprintf("key lengths differ by %.2f bytes on average", lengths),
	}
	if s.HasBytes && !shape.MemoryBytes {
		lines = append(lines, m.describeSizes(f))
	}
	if s.Covered(keyset.Keys) == nil { // or the mean would include unknown slots
		lines = append(lines, describeSlots(s.Bins.BySlot(keyset.Keys, slot.DefaultCount), m.bySlot))
	}
	if asked, _ := w.SlotShares(); asked != nil && s.HasOps && !shape.Log.Fits() {
		apart := 0.0
		for at, ops := range s.Bins.BySlot(keyset.Ops, slot.DefaultCount) {
			apart += math.Abs(float64(ops)/float64(s.Ops)-asked[at]) / 2
		}
		lines = append(lines,
			fmt.Sprintf("operations by slot differ by %s, because other keys are the hot ones", human.Percent(apart)))
	}
	if s.TaggedKeys > 0 {
		lines = append(lines, m.describeTags(f, s))
	}
	return slices.Concat(memory, f.notices, lists.Map(append(lines, f.Notes...), compared.New))
}

func countFamilies(n int) string {
	if n == 1 {
		return "1 family"
	}
	return strconv.Itoa(n) + " families"
}

// generateKeys generates all keys of the workload, and a sample of the values.
func generateKeys(f *Fitted, w *workloads.Workload, shape Shape) *generated {
	n := len(f.Groups)
	m := &generated{
		memory:     memoryModel{f: f, shape: shape, known: map[sizedKey]keyMemory{}, bytes: make([]float64, len(f.Of))},
		tags:       sketch.NewFrequent(keyset.DefaultTagCounters),
		keys:       make([]float64, n),
		keyBytes:   make([]float64, n),
		bySlot:     make([]uint64, slot.DefaultCount),
		valueBytes: make([]float64, n),
		values:     make([]float64, n),
		sizes:      make([][65]float64, n),
	}
	names := map[string]int{}
	for i := range f.Spec.Families {
		names[keyPrefix(i)] = i
	}
	var key []byte
	for i := range w.Keys() {
		key = w.AppendKey(key[:0], i)
		index := familyOf(names, key)
		if index >= len(f.Of) {
			break
		}
		if shape.MemoryBytes {
			value, expires := w.ShapeOf(i)
			m.memory.add(index, slot.Of(key), sizedKey{value, len(key), expires})
		}
		family := f.Of[index]
		m.keys[family]++
		m.keyBytes[family] += float64(len(key))
		hashed, tagged := slot.Tag(key)
		if tagged {
			m.distinct.Add(hashed)
			m.tags.Add(hashed, [sketch.Measures]uint64{1})
		}
		m.bySlot[slot.Of(key)]++
	}
	if shape.MemoryBytes {
		return m
	}
	source := w.Preload(0, int(max(1, w.Keys()/sampledKeys)))
	for r, left := (request.Request{}), sampledBytes; left > 0 && source.Next(&r); left -= len(r.Frame) {
		if !bytes.HasPrefix(r.Frame[len("*3\r\n"):], []byte("$3\r\nSET\r\n")) { // with or without a time to live
			continue
		}
		index := familyOf(names, r.Key())
		if index >= len(f.Of) {
			break
		}
		family := f.Of[index]
		length, _, _ := bytes.Cut(r.Frame[r.KeyAt+r.KeyLen+len("\r\n$"):], []byte("\r\n"))
		size, err := strconv.Atoi(string(length))
		if err != nil {
			panic("analyze: a SET without a value")
		}
		m.values[family]++
		m.valueBytes[family] += float64(size)
		m.sizes[family][bits.Len(uint(size))]++
	}
	return m
}

// familyOf returns the number of the family to which a fitted key belongs.
func familyOf(names map[string]int, key []byte) int {
	i, known := names[string(key[:keyPrefixBytes])]
	if !known {
		panic("analyze: a fitted key without a family")
	}
	return i
}

// describeSizes compares the sizes of strings.
func (m *generated) describeSizes(f *Fitted) string {
	var keys, keysetBytes, workloadBytes, apart float64
	for i, group := range f.Groups {
		if m.values[i] == 0 || len(typesOf(new(sum(group)))) > 1 {
			continue
		}
		original := [65]float64{}
		n, bytes := 0.0, 0.0
		for _, t := range group {
			for class, count := range t.Sizes {
				low, high := template.SizesOf(class)
				original[bits.Len64((low+high)/2)] += float64(count)
				n += float64(count)
			}
			bytes += float64(t.ModelBytes)
		}
		if n == 0 {
			continue
		}
		for octave := range original {
			apart += n * math.Abs(original[octave]/n-m.sizes[i][octave]/m.values[i]) / 2
		}
		keys += n
		keysetBytes += bytes
		workloadBytes += n * m.valueBytes[i] / m.values[i]
	}
	if keys == 0 {
		return "the elements of collections add up to the sizes in the input"
	}
	return fmt.Sprintf("strings have %.0f bytes on average, in the keyspace %.0f (%s); the distributions of their sizes differ by %s",
		workloadBytes/keys, keysetBytes/keys, human.Change(workloadBytes/max(keysetBytes, 1)-1), human.Percent(apart/keys))
}

// describeSlots compares the shares of the keys by slot, and the skew of the
// slots.
func describeSlots(inKeyset, inWorkload []uint64) string {
	apart, _, _ := shareDifference(inKeyset, inWorkload)
	sorted := func(load []uint64) []uint64 { return slices.Sorted(slices.Values(load)) }
	shapes, keysetMost, workloadMost := shareDifference(sorted(inKeyset), sorted(inWorkload))
	if slices.Equal(inKeyset, inWorkload) {
		return fmt.Sprintf("every slot has as many keys as in the keyspace; the fullest has %s times the mean",
			human.Ratio(workloadMost*float64(len(inWorkload))))
	}
	return fmt.Sprintf("slots differ by %s, and by %s if they are sorted by keys; the fullest has %s times the mean, in "+
		"the keyspace %s times",
		human.Percent(apart), human.Percent(shapes), human.Ratio(workloadMost*float64(len(inWorkload))),
		human.Ratio(keysetMost*float64(len(inKeyset))))
}

// shareDifference returns the total variation distance between two
// distributions, and the largest share in each.
func shareDifference(inKeyset, inWorkload []uint64) (apart, keysetMost, workloadMost float64) {
	a := float64(max(lists.Sum(inKeyset), 1))
	b := float64(max(lists.Sum(inWorkload), 1))
	for i := range inKeyset {
		x, y := float64(inKeyset[i])/a, float64(inWorkload[i])/b
		apart += math.Abs(x-y) / 2
		keysetMost = max(keysetMost, x)
		workloadMost = max(workloadMost, y)
	}
	return apart, keysetMost, workloadMost
}

// comparedTags is the number of hash tags to compare, the heaviest first.
const comparedTags = 100

// describeTags compares the number of hash tags, and the sizes of the heaviest
// ones.
func (m *generated) describeTags(f *Fitted, s *keyset.Summary) string {
	var inKeyset template.Distinct
	for _, t := range slices.Concat(f.Groups...) {
		inKeyset.Join(&t.Parts)
	}
	keys := lists.Sum(m.keys)
	count := func(countError uint64, tags int, estimate float64) string {
		if countError == 0 {
			return human.Count(tags)
		}
		return "about " + human.Count(uint64(estimate+0.5))
	}
	inWorkload := m.tags.Top(comparedTags)
	sum := 0.0
	apart := 0.0
	list := s.Tags.Top(comparedTags)
	for i, tag := range list {
		size := 0.0
		if i < len(inWorkload) {
			size = float64(inWorkload[i].Sums[0]) / keys
		}
		sum += float64(tag.Keys) / float64(s.Keys)
		apart += math.Abs(float64(tag.Keys)/float64(s.Keys) - size)
	}
	return fmt.Sprintf("hash tags: %s in the workload, %s in the keyspace; the largest differ in size by %s",
		count(m.tags.Error(), m.tags.Len(), m.distinct.Estimate()),
		count(s.Tags.Error(), s.Tags.Len(), inKeyset.Estimate()), human.Percent(apart/max(sum, 1e-12)))
}
