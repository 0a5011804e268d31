package profile

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// familyMaker makes the families of one group of templates.
type familyMaker struct {
	f      *Fitted
	s      Shape
	t      *template.Stats
	group  int
	space  int // index of the group whose hash tags the families also use
	layout *tagLayout
	known  map[sketch.ID]float64 // number of keys of each known tag
	ops    uint64                // number of operations in all groups
	scale  float64
	mix    *mixture
	// slotBytes is the number of bytes that the workload has left for the slot lists of this
	// group and later ones. spare is the number of families that the workload can
	// have in addition to one for each group.
	slotBytes, spare *int
	shortTags        bool        // tagged keys go without separators, to be as short as the original ones
	slots            [2][]uint32 // keys by slot that no family has yet, without and with a tag
}

// addFamilies makes the families for each type, from at most this many classes.
func (m *familyMaker) addFamilies(maxClasses int) {
	all := m.t.ValueClasses().AtMost(maxClasses).Sorted()
	m.slots = [2][]uint32{unplacedSlots(m.t, all, false), unplacedSlots(m.t, all, true)}
	for _, kind := range typesOf(m.t) {
		m.addType(slices.DeleteFunc(slices.Clone(all), func(c *template.Class) bool { return typeOf(m.t, c.Kind) != kind }))
	}
	for kind, keys := range m.t.Kinds {
		if _, known := types[rdb.Kind(kind)]; keys > 0 && !known && rdb.Kind(kind) != rdb.None {
			m.f.note("keys of type %s become strings", rdb.Kind(kind))
		}
	}
}

// addType makes a family for the keys with hash tags, and another for the
// keys without. It makes only one family if there is no room for a second, or
// if one of the two would be small.
func (m *familyMaker) addType(classes []*template.Class) {
	withTags := func(tagged bool) []*template.Class {
		return slices.DeleteFunc(slices.Clone(classes), func(c *template.Class) bool { return c.Tagged != tagged })
	}
	tagged, keys := keysOf(withTags(true)), keysOf(classes)
	if min(tagged, keys-tagged)*fewKeys > keys && *m.spare > 0 {
		*m.spare--
		m.addTagged(withTags(true))
		m.addPlain(withTags(false))
		return
	}
	if 2*tagged <= keys {
		if tagged > 0 {
			m.f.note("of %d keys of a pattern, %d have a hash tag; in the workload, no key has a tag", keys, tagged)
		}
		m.addPlain(classes)
		return
	}
	if tagged < keys {
		m.f.note("of %d keys of a pattern, %d have a hash tag; in the workload, every key has a tag", keys, tagged)
	}
	m.addTagged(classes)
}

// fewKeys sets the threshold for a small subset of a template's keys: at most
// 1/fewKeys of them.
const fewKeys = 1000

// addTagged makes a family of keys with hash tags.
func (m *familyMaker) addTagged(classes []*template.Class) {
	hashTag, slots := spaceName(m.space)+"%[tag]d", ""
	share := float64(keysOf(classes)) / float64(max(m.t.Tagged, keysOf(classes)))
	known := maps.Clone(m.known)
	for tag := range known {
		known[tag] *= share
	}
	if m.s.BySlot {
		bySlot := takeSlots(m.slots[1], classes)
		m.f.taggedKeys[len(m.f.Of)] = bySlot
		slots = m.layout.taggedSlots(m.t, bySlot, known)
	}
	switch {
	case !m.reserve(slots):
		tags := tagsOf(m.t, known, float64(keysOf(classes)), m.scale)
		m.addFamily(workloads.Family{Key: ":{" + hashTag + "}:%[member]d", Tags: tags}, classes)
	case m.shortTags:
		m.addFamily(workloads.Family{Key: "{%[tag]d" + spaceName(m.space) + "%[slot]s}%[member]d", Slots: slots}, classes)
	default:
		m.addFamily(workloads.Family{Key: ":{" + hashTag + "-%[slot]s}:%[member]d", Slots: slots}, classes)
	}
}

// haveShortTaggedKeys reports whether a notable part of all keys has a hash tag, and
// is shorter than the usual names of a family.
func haveShortTaggedKeys(sums []template.Stats, keys uint64) bool {
	const notableDivisor = 20
	return slices.ContainsFunc(sums, func(t template.Stats) bool {
		return t.Tagged*notableDivisor > keys && t.KeyBytes < t.Keys*uint64(len("fa:{t0-000000}:0"))
	})
}

// addPlain makes a family of keys without hash tags.
func (m *familyMaker) addPlain(classes []*template.Class) {
	in := workloads.Family{Key: ":%d"}
	keys := float64(keysOf(classes))
	mean := float64(m.t.KeyBytes) / float64(m.t.Keys)
	added := float64(len("fa:-000000")) + digits(keys*m.scale/float64(slot.DefaultCount)) - mean
	tooLong := added > maxAddedKeyBytes || (m.s.MemoryBytes && added > maxAddedShare*float64(m.t.ModelBytes)/float64(m.t.Keys))
	if room := mean - digits(keys*m.scale); m.s.MemoryBytes && room < float64(len("fa"))+0.25 {
		in.Key = "%d" // each byte of so short a name can cost a tenth of a key's memory
		if room < float64(len("fa"))-1 {
			in.Key = "%x"
		}
	}
	if m.s.Log.Fits() && m.t.Ops > 0 {
		needsSlots := keys <= fewPlacedKeys && !m.s.Log.crossesSlots()
		tooLong = !needsSlots && (tooLong || lengthensRequests(added, m.ops, m.s.Original))
	}
	if m.s.BySlot && !tooLong {
		if slots := plainSlots(takeSlots(m.slots[0], classes)); m.reserve(slots) {
			in.Key, in.Slots = ":%[member]d-%[slot]s", slots
		}
	}
	m.addFamily(in, classes)
}

// lengthensRequests reports whether so many more bytes in each of a recording's uses of keys take
// half of what its bytes may differ by. Numbers and the lengths' own digits need the other half.
func lengthensRequests(added float64, uses uint64, original *traffic.Cost) bool {
	const share = 0.125
	return original != nil && original.BytesIn > 0 && added*float64(uses) > share*float64(original.BytesIn)
}

// fewPlacedKeys is the number of requested keys up to which they keep their slots, even if that
// lengthens them. With more, chance moves a node's share by at most 1.6 points.
const fewPlacedKeys = 1000

// The most that may be added to keys so that they can keep their slots.
const (
	maxAddedKeyBytes = 8
	maxAddedShare    = 0.04 // of their memory
)

// reserve reserves room in the workload for a description of slots. It returns
// false if the description is empty or does not fit.
func (m *familyMaker) reserve(slots string) bool {
	if slots == "" || len(slots) > *m.slotBytes {
		return false
	}
	*m.slotBytes -= len(slots)
	return true
}

// spaceName returns the beginning of the hash tags that some templates share.
// It consists of letters that are not hexadecimal digits, so that an analysis
// recognises the number after it.
func spaceName(i int) string {
	const letters = "tuvwxyzghijklmnopqrs"
	name := string(letters[i%len(letters)])
	if i >= len(letters) {
		name = string(letters[i/len(letters)-1]) + name
	}
	return name
}

func digits(n float64) float64 { return math.Floor(math.Log10(max(n, 1))) + 1 }

// addFamily completes a family with the keys of some classes and adds it to the
// workload. It puts the family's prefix before in.Key.
func (m *familyMaker) addFamily(in workloads.Family, classes []*template.Class) {
	keys := float64(keysOf(classes))
	in.Name = m.f.nextName(m.s, m.f.Groups[m.group]...)
	in.Key = keyPrefix(len(m.f.Spec.Families)) + in.Key
	in.Type = typeOf(m.t, classes[0].Kind)
	in.Share = new(max(1, math.Round(keys)))
	weight := *in.Share
	if m.ops > 0 {
		weight = rounded(float64(m.t.Ops) * keys / float64(m.t.Keys) * min(1, maxWeightSum/float64(m.ops)))
		in.Weight, in.Popularity = &weight, popularity(m.t, m.s, keys*m.scale)
	}
	padKeys(&in, keys*m.scale, classes)
	if !m.s.MemoryBytes && slices.Equal(typesOf(m.t), []workloads.Type{workloads.String}) {
		in.ValueSize = m.f.valueSize(m.t)
	} else if expiringShare(classes) > 0 && m.s.Log.Fits() {
		in.TTL = preloadTTLs(m.t, int(m.f.lengthenTTL(&in).Seconds()))
	} else if expiringShare(classes) > 0 {
		in.TTL = preloadTTLs(m.t, 0)
	}
	m.mix.add(&in, m.t, classes, weight)
	m.f.classes = append(m.f.classes, classes)
	m.f.Spec.Families = append(m.f.Spec.Families, in)
	m.f.Of = append(m.f.Of, m.group)
}

// maxWeightSum is the largest sum of weights that Fit writes, because workload files
// limit the sum.
const maxWeightSum = 1e11

// rounded rounds x to five significant digits.
func rounded(x float64) float64 {
	if x <= 0 {
		return 0
	}
	unit := math.Pow(10, math.Floor(math.Log10(x))-4)
	if unit >= 1 {
		return math.Round(x/unit) * unit
	}
	return math.Round(x/unit) / math.Round(1/unit)
}

// padKeys adds padding, so that the keys have the mean lengths of their classes.
func padKeys(in *workloads.Family, keys float64, classes []*template.Class) {
	const rareShare = 0.005 // of the keys; a rarer length is left out
	own := float64(keyPrefixBytes+len(":")) + digits(keys)
	perSlot := keys / float64(slot.DefaultCount)
	switch {
	case in.Slots != "" && strings.Contains(in.Key, "{"):
		own = float64(len("fa:{a0-000000}:")) + digits(perSlot)
	case in.Slots != "":
		own = float64(len("fa:-000000")) + digits(perSlot)
	case in.Tags != nil:
		own += float64(len("{a}:"))
	}
	mean, shares := 0.0, map[int]float64{}
	for _, c := range classes {
		share := float64(c.Keys) / float64(keysOf(classes))
		length := min(float64(c.KeyBytes)/float64(c.Keys), workloads.MaxKeySize)
		whole, part := math.Modf(length)
		shares[int(whole)] += share * (1 - part)
		shares[int(whole)+1] += share * part
		mean += share * length
	}
	if mean < own+float64(len(":x")) {
		return
	}
	least := min(rareShare, slices.Max(slices.Collect(maps.Values(shares))))
	var sizes []string
	for _, length := range slices.Sorted(maps.Keys(shares)) {
		if shares[length] >= least {
			sizes = append(sizes, fmt.Sprintf("%d:%.3g", length, shares[length]))
		}
	}
	in.Key += ":%[pad]d"
	in.KeySize = weightedList(sizes)
}
