package workloads

import (
	"slices"

	"slotbench/internal/redis/keyspec"
)

// ReadsUnwrittenKeys reports whether the load has command lines that read keys, and neither
// the load nor the preload can write any of those keys.
func (w *Workload) ReadsUnwrittenKeys() bool {
	if !w.HasCommands() || len(w.reach.Doubts) > 0 || len(w.reach.Unlisted) > 0 {
		return false
	}
	reads := false
	for _, r := range w.load.requests {
		for _, call := range r.calls {
			keys := call.readKeys()
			if slices.ContainsFunc(keys, w.mayWrite) {
				return false
			}
			reads = reads || len(keys) > 0
		}
	}
	return reads
}

// readKeys returns the keys of a known command line, if its reply can show a hit.
func (c *callProgram) readKeys() (words []lineWord) {
	if !c.countsAsRead() {
		return nil
	}
	args := exampleOf(c.words, "?")
	keys, _ := keyspec.Find(args).Keys(nil, args) // the line is valid
	for _, key := range keys {
		words = append(words, c.words[key.Arg])
	}
	return words
}

// mayWrite reports whether the workload may write a key that a word of its load stands for.
func (w *Workload) mayWrite(key lineWord) bool {
	key = w.prefixed(key)
	mayBeginWith := func(text string) bool { return key.mayBeginWith(text, &w.load.keyspace.keyName, false) }
	if slices.ContainsFunc(w.reach.Beginnings, mayBeginWith) {
		return true
	}
	if name, literal := key.literal(); literal {
		return slices.Contains(w.reach.Literals, name)
	}
	return slices.ContainsFunc(w.reach.Literals, mayBeginWith)
}
