package groups

import (
	"math"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/dist"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
)

// maxNameBytes is the length at which the name of the largest key is cut.
const maxNameBytes = 4 << 10

// Sums sums up some keys. Its zero value is empty.
type Sums struct {
	Keys, Bytes, Ops uint64
	Sized            uint64 // the keys whose size is known
	Dated, Forever   uint64 // the keys whose time to live is known; those among them that have none
	LargestBytes     uint64
	// UnaskedBytes is the size of the keys with keyset.Key.Unasked, and LargestAskedBytes that of the largest without.
	UnaskedBytes, LargestAskedBytes uint64
	// RoughBytes is the size of the keys with keyset.Key.Rough, and LargestRoughBytes that of the largest of them.
	RoughBytes, LargestRoughBytes uint64

	largestName []byte
	guessedTTLs uint64
	variance    float64 // of Bytes, from the keys whose sizes are extrapolated
	reach       float64 // the most bytes that one of those keys may have
}

// Add adds a key, or an operation on one.
func (s *Sums) Add(k *keyset.Key) {
	s.Keys += k.Count
	s.Ops = lists.AddUp(s.Ops, k.Ops)
	if k.HasBytes {
		s.offerLargest(k.Text, k.Bytes)
		s.Sized++
		s.Bytes = lists.AddUp(s.Bytes, k.Bytes)
	}
	if k.Unasked {
		s.UnaskedBytes += k.Bytes
	} else if k.HasBytes {
		s.LargestAskedBytes = max(s.LargestAskedBytes, k.Bytes)
	}
	if k.Rough {
		s.RoughBytes += k.Bytes
		s.LargestRoughBytes = max(s.LargestRoughBytes, k.Bytes)
	}
	if k.BytesVariance > 0 {
		s.variance += k.BytesVariance
		s.reach = max(s.reach, float64(k.Bytes)+dist.Normal95*math.Sqrt(k.BytesVariance))
	}
	if k.HasTTL {
		s.Dated++
		if k.TTL == keyset.NoTTL {
			s.Forever++
		}
	}
	if k.TTLGuessed {
		s.guessedTTLs++
	}
}

// offerLargest prefers the first name among keys of equal size, so that the order of reading does not matter.
func (s *Sums) offerLargest(name []byte, bytes uint64) {
	if s.Sized == 0 || bytes > s.LargestBytes || (bytes == s.LargestBytes && string(name) < string(s.largestName)) {
		s.LargestBytes = bytes
		s.largestName = append(s.largestName[:0], name[:min(len(name), maxNameBytes+1)]...)
	}
}

// Join adds other sums.
func (s *Sums) Join(o *Sums) {
	if o.Sized > 0 {
		s.offerLargest(o.largestName, o.LargestBytes)
	}
	s.Keys += o.Keys
	s.Bytes = lists.AddUp(s.Bytes, o.Bytes)
	s.Ops = lists.AddUp(s.Ops, o.Ops)
	s.UnaskedBytes += o.UnaskedBytes
	s.LargestAskedBytes = max(s.LargestAskedBytes, o.LargestAskedBytes)
	s.RoughBytes += o.RoughBytes
	s.LargestRoughBytes = max(s.LargestRoughBytes, o.LargestRoughBytes)
	s.Sized += o.Sized
	s.Dated += o.Dated
	s.Forever += o.Forever
	s.guessedTTLs += o.guessedTTLs
	s.variance += o.variance
	s.reach = max(s.reach, o.reach)
}

// Extrapolates reports whether the size of some key is an estimate from a part of its elements.
func (s *Sums) Extrapolates() bool { return s.reach > 0 }

// LargestName returns the printable name of the largest key.
func (s *Sums) LargestName() string {
	if len(s.largestName) > maxNameBytes {
		return report.Printable(string(s.largestName[:maxNameBytes])) + "…"
	}
	return report.Printable(string(s.largestName))
}

// Margins says by how much the sums may be wrong, 95 times in 100.
type Margins struct {
	Bytes   float64
	Largest float64 // by how much the largest key, or another, may exceed LargestBytes
	Forever uint64
}

// Margins returns the margins of some keys among all that were visited.
func (s *Sums) Margins(all *Sums, summary *keyset.Summary) Margins {
	// What the single keys do not account for is the error of a model, which applies to all alike.
	common := math.Sqrt(max(0, summary.BytesVariance-all.variance)) / float64(max(summary.Bytes, 1))
	largest := float64(s.LargestBytes)
	return Margins{
		Bytes:   dist.Normal95 * math.Hypot(math.Sqrt(s.variance), common*float64(s.Bytes)),
		Largest: max(largest, s.reach)*(1+dist.Normal95*common) - largest,
		Forever: min(s.guessedTTLs, summary.Values.GuessError.Keys),
	}
}
