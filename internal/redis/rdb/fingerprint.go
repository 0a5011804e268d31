package rdb

import (
	"math"
	"sync"
)

// Fingerprint identifies a value, whatever its encoding, the order of its members
// and the server that has dumped it. It is the same in every process, and logs
// store it, so its computation must never change.
type Fingerprint struct {
	Sum    uint64  // 0 if the value cannot be read, as with types of modules
	Fading *Fading // nil unless elements of the value expire
}

// Fading describes a hash or set whose elements expire.
type Fading struct {
	Lasting     uint64 `json:"lasting,string"` // checksum of the elements that do not expire
	FirstMillis int64  `json:"first_ms"`       // Unix times at which the first and the last element expire
	LastMillis  int64  `json:"last_ms"`
}

// fingerprinter is the memory that one call of FingerprintOf needs.
type fingerprinter struct {
	printer printer
	window  window
}

// fingerprinters holds those that are not in use. A copy takes the fingerprint of every key,
// and would otherwise make garbage for each.
var fingerprinters = sync.Pool{New: func() any { return new(fingerprinter) }}

// kindSums holds the checksum of each kind's name.
var kindSums = func() (sums [len(kindNames)]uint64) {
	for kind, name := range kindNames {
		sums[kind] = CRC64(0, []byte(name))
	}
	return sums
}()

// FingerprintOf returns the fingerprint of the value in a DUMP payload.
func FingerprintOf(payload []byte) Fingerprint {
	f := fingerprinters.Get().(*fingerprinter)
	defer fingerprinters.Put(f)
	defer f.window.dropLargeBuffers()
	p := &f.printer
	*p = printer{kind: KindOf(payload)}
	if p.kind == Stream {
		payload = Older(payload)
	}
	if f.window.walkDump(p, payload) != nil {
		return Fingerprint{}
	}
	finish := func(sum uint64) uint64 { return max(1, stir(sum, kindSums[p.kind])) }
	if p.fading != nil {
		p.fading.Lasting = finish(p.sum - p.expiring)
	}
	return Fingerprint{Sum: finish(p.sum), Fading: p.fading}
}

// Becomes reports whether a value with fingerprint f can have the fingerprint later
// at a time, without a write. Servers may round expiry times by toleranceMillis.
func (f Fingerprint) Becomes(later Fingerprint, nowMillis, toleranceMillis int64) bool {
	rest := Fading{Lasting: later.Sum}
	if later.Fading != nil {
		rest = *later.Fading
	}
	switch {
	case f.Sum == 0:
		return false
	case f.Fading == nil:
		return f.Sum == later.Sum && later.Fading == nil
	case f.Fading.Lasting != rest.Lasting || rest.LastMillis > f.Fading.LastMillis+toleranceMillis:
		return false
	}
	return f.Sum == later.Sum || f.Fading.FirstMillis <= nowMillis+toleranceMillis
}

// printer computes a fingerprint.
type printer struct {
	kind     Kind
	sum      uint64
	field    uint64 // checksum of the field or member whose value or score is next
	inPair   bool   // the next text is the value of a field
	last     uint64 // what the last element has added to sum
	expiring uint64 // what the elements that expire have added to sum
	fading   *Fading
}

// stir combines two numbers with the finalizer of SplitMix64. The result depends on
// their order.
func stir(a, b uint64) uint64 {
	x := (a+1)*0x9E3779B97F4A7C15 + b
	x = (x ^ x>>30) * 0xBF58476D1CE4E5B9
	x = (x ^ x>>27) * 0x94D049BB133111EB
	return x ^ x>>31
}

// add adds an element whose position does not matter.
func (p *printer) add(element uint64) {
	p.last = element
	p.sum += element
}

// append adds numbers whose position matters.
func (p *printer) append(numbers ...uint64) {
	for _, n := range numbers {
		p.sum = stir(p.sum, n)
	}
}

// Text adds a string.
func (p *printer) Text(text []byte) {
	sum := stir(uint64(len(text)), CRC64(0, text))
	switch {
	case p.kind == Set:
		p.add(sum)
	case p.inPair:
		p.add(stir(p.field, sum))
		p.inPair = false
	case p.kind == Hash, p.kind == SortedSet:
		p.field = sum
		p.inPair = p.kind == Hash
	default:
		p.append(sum)
	}
}

// Score adds a score. Some encodings turn -0 into 0.
func (p *printer) Score(score float64) {
	if score == 0 {
		score = 0
	}
	p.add(stir(p.field, math.Float64bits(score)))
}

// Expires notes that the last element expires.
func (p *printer) Expires(atMillis int64) {
	if p.fading == nil {
		p.fading = &Fading{FirstMillis: atMillis}
	}
	p.expiring += p.last
	p.fading.FirstMillis = min(p.fading.FirstMillis, atMillis)
	p.fading.LastMillis = max(p.fading.LastMillis, atMillis)
}

// The following methods implement StreamVisitor. They leave out the times and
// counters that some servers do not keep.

func (p *printer) Head(h StreamHead)             { p.Owns(h.Last) }
func (p *printer) Pending(e StreamPending)       { p.Owns(e.ID) }
func (p *printer) Owns(id StreamID)              { p.append(id.Millis, id.Seq) }
func (p *printer) Consumer(name []byte, _ int64) { p.Text(name) }

func (p *printer) Node(first StreamID, entries []byte) {
	p.Owns(first)
	p.Text(entries)
}

func (p *printer) Group(g StreamGroup) {
	p.Text(g.Name)
	p.Owns(g.Last)
}
