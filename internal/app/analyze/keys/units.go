package keys

import (
	"cmp"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/redis/slot"
)

// holder returns the node or thread that holds a key, or all keys of a hash tag. It returns
// slot.NoOwner if there is none.
type holder func(id sketch.ID, text string, isTag bool) int

// unit is what hashing places as a whole: a hash tag with all its keys, or a key without one.
type unit struct {
	node int
	crc  uint16
	load uint64
	tag  *keyset.Tag      // nil unless it brings several keys together
	key  *keyset.HeavyKey // the key that has at least half of the load, if that is known
}

// units describes the load by one measure as chance sees it.
type units struct {
	known   []unit  // the hash tags and the heaviest keys, in descending order of load
	unknown uint64  // no other key has more load than this
	squares float64 // the sum of the squared loads of all units, known or not
}

func square(load uint64) float64 { return float64(load) * float64(load) }

func loadOfAll(some []unit) uint64 { return lists.SumOf(some, func(u unit) uint64 { return u.load }) }

// heldBy returns the units of one node.
func heldBy(node int, all []unit) []unit {
	return slices.DeleteFunc(slices.Clone(all), func(u unit) bool { return u.node != node })
}

// unitsOf groups the keys by their hash tags, as far as these decide who holds them.
func unitsOf(s *keyset.Summary, m keyset.Measure, holds holder) units {
	u := units{unknown: 1, squares: keySquares(s, m)}
	heavy := s.Heavy.By(m)
	if len(heavy) > 0 {
		total, listed := m.Of(s.Keys, s.Bytes, s.Ops), lists.SumOf(heavy, func(k keyset.HeavyKey) uint64 { return k.Load(m) })
		u.unknown = min(heavy[len(heavy)-1].Load(m), total-min(total, listed))
	}
	byTag := map[sketch.ID][]*keyset.HeavyKey{}
	for i := range heavy {
		byTag[heavy[i].Tag] = append(byTag[heavy[i].Tag], &heavy[i])
	}
	tags := s.Tags.Top(s.Tags.Len())
	for i := range tags {
		tag := &tags[i]
		whole := unit{node: holds(tag.ID, tag.Text, true), crc: tag.ID.CRC(), load: m.Of(tag.Keys, tag.Bytes, tag.Ops), tag: tag}
		members := byTag[tag.ID]
		if whole.node == slot.NoOwner || (tag.Keys < 2 && len(members) < 2) {
			continue
		}
		delete(byTag, tag.ID)
		if len(members) > 0 && 2*members[0].Load(m) >= whole.load {
			whole.key = members[0]
			whole.load = max(whole.load, whole.key.Load(m)) // the sums of a tag may be lower bounds
		}
		u.known = append(u.known, whole)
		u.squares += max(0, square(whole.load)-memberSquares(whole, members, m))
	}
	for i := range heavy {
		k := &heavy[i]
		if node := holds(k.ID, k.Text, false); node != slot.NoOwner && byTag[k.Tag] != nil {
			u.known = append(u.known, unit{node: node, crc: k.ID.CRC(), load: k.Load(m), key: k})
		}
	}
	slices.SortStableFunc(u.known, func(a, b unit) int { return cmp.Compare(b.load, a.load) })
	if uncounted := s.Tags.Error() > 0 || s.LongTags > 0; uncounted && slices.ContainsFunc(u.known, func(one unit) bool { return one.tag != nil }) {
		u.squares = max(u.squares, binSquares(s.Bins.Of(m), u.known))
	}
	return u
}

// keySquares returns the sum of the squares of the keys' loads.
func keySquares(s *keyset.Summary, m keyset.Measure) float64 {
	if m == keyset.Ops {
		return s.OpSquares + s.Logged.Repeats()
	}
	return []float64{keyset.Keys: float64(s.Keys), keyset.Bytes: s.ByteSquares}[m]
}

// memberSquares returns the part of keySquares that is due to the keys of a hash tag. Those that
// are not among the heavy ones count as equal, which errs towards a wider range of chance.
func memberSquares(tag unit, heavy []*keyset.HeavyKey, m keyset.Measure) (squares float64) {
	left := tag.load
	for _, k := range heavy {
		squares += square(k.Load(m))
		left -= min(left, k.Load(m))
	}
	return squares + square(left)/max(1, float64(tag.tag.Keys)-float64(len(heavy)))
}

// binSquares is units.squares where there are too many hash tags to count each. A unit lies in
// one bin of CRC16, so the unknown ones show in the variation of the bins.
func binSquares(bins *[1 << 16]uint64, known []unit) (squares float64) {
	left := slices.Clone(bins[:])
	for _, u := range known {
		squares += square(u.load)
		left[u.crc] -= min(left[u.crc], u.load)
	}
	mean := float64(lists.Sum(left)) / float64(len(left))
	return squares + lists.SumOf(left, func(load uint64) float64 { return (float64(load) - mean) * (float64(load) - mean) })
}

// A unit stands out unless the other nodes hold more than peersPerNode units each that are at least
// half as heavy. Among many peers, it is chance which node gets a few more. Five job queues on six
// nodes stand out; 30 equal tenants on three nodes do not.
const peersPerNode = 2

// outstanding returns the units that may be a cause of the fullest node's load.
func (u *units) outstanding(fullest, nodes int) []unit {
	usual, peers := u.unknown, 0
	for _, one := range u.known {
		if one.node == fullest {
			continue
		}
		if peers++; peers > peersPerNode*(nodes-1) {
			usual = max(usual, one.load)
			break
		}
	}
	count := 0
	for count < len(u.known) && u.known[count].load > 2*usual {
		count++
	}
	return u.known[:count]
}

// keyName returns the name of a heavy key for a report.
func keyName(k *keyset.HeavyKey) string {
	if k.Unnamed {
		return report.Unnamed(k.ID)
	}
	return report.Printable(k.Text)
}

// tagName returns the name of a hash tag for a report.
func tagName(tag *keyset.Tag) string {
	if tag.Text == "" {
		return report.Unnamed(tag.ID)
	}
	return "{" + report.Printable(tag.Text) + "}"
}
