package workloads

import (
	"fmt"
	"math"
	"slices"
)

// namedKeys counts the keys that the command lines of a program can name.
type namedKeys struct {
	drawn  bool               // a name has {key} or {n}, so the number of keys applies
	counts map[string]float64 // of the other names, by their pattern; +Inf if it sets no limit
}

func (n *namedKeys) add(word lineWord) {
	pattern, count := "", 1.0
	for _, part := range word {
		switch part.kind {
		case argText:
			pattern += part.word
		case argLineKey, argLineN:
			n.drawn = true
		case argNumber:
			pattern += fmt.Sprintf("{number:%d+%d}", part.low, part.span)
			count *= float64(part.span) + 1
		default:
			pattern += "{}"
			count = math.Inf(1)
		}
	}
	if n.counts == nil {
		n.counts = map[string]float64{}
	}
	n.counts[pattern] = count
}

// ReachableKeys returns how many keys the load can name at most. That is Keys, unless the
// load consists of command lines without {key} or {n} in any key. It returns -1 if their
// placeholders set no limit, as {unique} does.
func (w *Workload) ReachableKeys() int64 {
	if !w.HasCommands() || w.load.named.drawn {
		return w.keys
	}
	var total float64
	for _, count := range w.load.named.counts {
		total += count
	}
	if total > MaxKeys {
		return -1
	}
	return int64(total)
}

// drawsKeys reports whether a line has {key} or {n}.
func (c *Commands) drawsKeys() bool {
	all := c.placeholders()
	return hasStep(all, argLineKey) || hasStep(all, argLineN)
}

// usesKeyCount reports whether the load or the preload draws from the spec's number of keys.
func (s *Spec) usesKeyCount() bool {
	if s.Commands == nil || s.Commands.drawsKeys() {
		return true
	}
	return slices.ContainsFunc(s.Preload, func(stage Stage) bool { return stage.Keys == 0 && stage.drawsKeys() })
}
