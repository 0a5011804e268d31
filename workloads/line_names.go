package workloads

import (
	"slices"

	"slotbench/internal/base/lists"
)

// writtenNames holds the names of all keys that command lines may write.
type writtenNames struct {
	ranges   []nameRange
	unlisted bool // some key is in no range, although its request names it
	unnamed  bool // a script or an unknown command may write a key that no request names
}

// nameRange holds the names with the numbers from first on. For a literal key, the
// name has only the text before.
type nameRange struct {
	before, after string
	literal, hex  bool
	width         int
	first, count  int64
}

// maxRangeNames keeps the sum of all ranges from overflowing.
const maxRangeNames = 1 << 40

// add adds the keys that a word of a line may stand for.
func (n *writtenNames) add(prefix string, word lineWord, p *program, draw *keyDraw) {
	names := nameRange{before: prefix, literal: true, count: 1}
	for _, part := range word {
		switch {
		case part.kind == argText && names.literal:
			names.before += part.word
		case part.kind == argText:
			names.after += part.word
		case part.kind == argLineKey && names.literal:
			keys := p.keyspace
			names = nameRange{
				before: names.before + keys.keyName.before, after: keys.keyName.after,
				hex: keys.keyName.number.hex, width: keys.keyName.number.width, first: keys.first, count: keys.keys,
			}
			if p.blocks { // every client has a block, even if there are too few keys
				names.count = max(names.count, p.streams*blockKeys(keys.keys, p.streams))
			}
			if draw.ranked != nil { // ranks begin at 1
				names.count = max(names.count, 2-keys.first)
			}
		case part.kind == argNumber && names.literal && part.span < maxRangeNames:
			names = nameRange{before: names.before, first: int64(part.low), count: int64(part.span) + 1}
		default:
			n.unlisted = true
		}
	}
	n.unlisted = n.unlisted || names.count > maxRangeNames
	if !slices.Contains(n.ranges, names) {
		n.ranges = append(n.ranges, names)
	}
}

// all yields the names.
func (n *writtenNames) all(yield func([]byte) bool) {
	var key []byte
	for _, names := range n.ranges {
		for i := range names.count {
			key = append(key[:0], names.before...)
			if !names.literal {
				key = append(appendNumber(key, uint64(names.first+i), names.hex, names.width), names.after...)
			}
			if !yield(key) {
				return
			}
		}
	}
}

// completeNames tells the reach how the keys of command lines can be found without a scan.
func (w *Workload) completeNames() {
	r, names := &w.reach, &w.written
	if names.unnamed || len(r.Doubts) > 0 {
		return
	}
	// Counters and the rows of a dataset depend on the timing of the driver.
	r.Repeatable = len(w.stages) == 0 && w.load.counters == nil && w.load.keyspace.dataset == nil
	if !names.unlisted {
		r.Names = names.all
		r.NameCount = lists.SumOf(names.ranges, func(one nameRange) int64 { return one.count })
	}
}
