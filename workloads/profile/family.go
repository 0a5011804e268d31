package profile

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/template"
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
}

// addFamilies makes a family for the keys with hash tags, and another for the
// keys without. It makes only one family if there is no room for a second, or
// if one of the two would be small.
func (m *familyMaker) addFamilies() {
	tagged, keys := float64(m.t.Tagged), float64(m.t.Keys)
	smallPart := min(tagged, keys-tagged) * fewKeys
	if smallPart > keys && *m.spare > 0 {
		*m.spare--
		m.addTagged(tagged)
		m.addPlain(keys - tagged)
		return
	}
	if 2*tagged <= keys {
		if tagged > 0 {
			m.f.note("of %d keys of a template, %d have a hash tag; in the workload, no key has a tag", m.t.Keys, m.t.Tagged)
		}
		m.addPlain(keys)
		return
	}
	if tagged < keys {
		m.f.note("of %d keys of a template, %d have a hash tag; in the workload, every key has a tag", m.t.Keys, m.t.Tagged)
	}
	m.addTagged(keys)
}

// fewKeys sets the threshold for a small subset of a template's keys: at most
// 1/fewKeys of them.
const fewKeys = 1000

// addTagged makes a family of the given number of keys with hash tags.
func (m *familyMaker) addTagged(keys float64) {
	hashTag, slots := spaceName(m.space)+"%[tag]d", ""
	if m.s.BySlot {
		slots = m.layout.taggedSlots(m.t, m.known)
	}
	if m.reserve(slots) {
		m.addFamily(workloads.Family{Key: ":{" + hashTag + "-%[slot]s}:%[member]d", Slots: slots}, keys)
		return
	}
	m.addFamily(workloads.Family{Key: ":{" + hashTag + "}:%[member]d", Tags: tagsOf(m.t, m.known, keys, m.scale)}, keys)
}

// addPlain makes a family of the given number of keys without hash tags.
func (m *familyMaker) addPlain(keys float64) {
	in := workloads.Family{Key: ":%d"}
	mean := float64(m.t.KeyBytes) / float64(m.t.Keys)
	if m.s.BySlot && float64(len("fa:-000000"))+digits(keys*m.scale/float64(slot.DefaultCount)) <= mean+maxAddedKeyBytes {
		if slots := plainSlots(m.t); m.reserve(slots) {
			in.Key, in.Slots = ":%[member]d-%[slot]s", slots
		}
	}
	m.addFamily(in, keys)
}

// maxAddedKeyBytes is the largest number of bytes that may be added to keys so
// that they can keep their slots.
const maxAddedKeyBytes = 8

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

// FamilyName returns the name of the i-th family, from 0. The keys of the
// family begin with the name. It consists of letters, so that an analysis of
// the keys finds a separate template for each family.
func FamilyName(i int) string { return string([]byte{'f' + byte(i/26), 'a' + byte(i%26)}) }

// addFamily completes a family of the given number of keys and adds it to the
// workload. It puts the family's name before in.Key.
func (m *familyMaker) addFamily(in workloads.Family, keys float64) {
	in.Name = FamilyName(len(m.f.Spec.Families))
	in.Key, in.Type = in.Name+in.Key, typeOf(m.t)
	in.Share = new(max(1, math.Round(keys)))
	weight := *in.Share
	if m.ops > 0 {
		weight = rounded(float64(m.t.Ops) * keys / float64(m.t.Keys) * min(1, maxWeightSum/float64(m.ops)))
		in.Weight, in.Popularity = &weight, popularity(m.t, m.s, keys*m.scale)
	}
	m.padKeys(&in, keys*m.scale)
	m.f.setSizes(&in, m.t, m.s)
	m.mix.add(&in, m.t, weight)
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

// padKeys adds padding, so that the keys have the same mean length as in the
// template.
func (m *familyMaker) padKeys(in *workloads.Family, keys float64) {
	own := float64(len(in.Name)+len(":")) + digits(keys)
	perSlot := keys / float64(slot.DefaultCount)
	switch {
	case in.Slots != "" && strings.Contains(in.Key, "{"):
		own = float64(len("fa:{a0-000000}:")) + digits(perSlot)
	case in.Slots != "":
		own = float64(len("fa:-000000")) + digits(perSlot)
	case in.Tags != nil:
		own += float64(len("{a}:"))
	}
	mean := float64(m.t.KeyBytes) / float64(m.t.Keys)
	if mean < own+float64(len(":x")) {
		return
	}
	low, high := math.Floor(mean), math.Floor(mean)+1
	if low >= workloads.MaxKeySize {
		low, high = workloads.MaxKeySize, workloads.MaxKeySize+1
		mean = low
	}
	in.Key += ":%[pad]d"
	in.KeySize = strconv.Itoa(int(low))
	if part := mean - low; part > 0.005 {
		in.KeySize = fmt.Sprintf("%d:%.4g,%d:%.4g", int(low), 1-part, int(high), part)
	}
}
