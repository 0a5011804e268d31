package preflight

import (
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/workloads"
)

// checkCommands checks a workload that has commands. It returns an error if a
// cluster would refuse them, and notes what makes their metrics special.
func (r *Run) checkCommands() (notes notice.List, err error) {
	w := r.Workload
	switch {
	case !w.HasCommands():
		if r.Target.NeedsOneSlot() && slices.ContainsFunc(w.Spec().Operations, func(m workloads.Mix) bool { return m.AnySlot }) {
			notes.Add(keysRepeated.Newf("a cluster refuses keys of several slots in one command, so the operations with any_slot repeat "+
				"the keys of one slot, which costs less; for different keys, %s", standaloneAdvice(r.Target.About)))
		}
		return notes, nil
	case r.FillMisses:
		return nil, app.Usagef("--fill-misses needs a workload with families, whose values it knows; %s has commands", r.Name)
	}
	if i := slices.IndexFunc(w.Ops(), func(op workloads.Operation) bool { return op.Waits }); i >= 0 {
		notes.Addf(blockingCommand, "%s may block: its times include the wait for other clients or replicas", w.Ops()[i].Name)
	}
	if doubts := w.Reach().Doubts; len(doubts) > 0 && r.Prefix != "" && !r.GivenPrefix {
		notes.Addf(keysOutsidePrefix, "only the keys among a command's arguments get the run's prefix and are removed; %s", doubts[0])
	}
	if !r.Target.IsCluster() {
		return notes, nil
	}
	if slices.ContainsFunc(w.Ops(), func(op workloads.Operation) bool { return op.Keys == 0 }) {
		notes.Add(keylessCommands.New("commands without a key went to all primaries, in proportion to their slots"))
	}
	if !r.Target.NeedsOneSlot() {
		return notes, nil
	}
	return notes, r.checkOneSlot()
}

// checkOneSlot refuses the keys of several slots in one request, or from a WATCH to its transaction.
func (r *Run) checkOneSlot() error {
	advice := standaloneAdvice(r.Target.About)
	for _, commands := range exampleRequests(r.Workload) {
		if first, other := r.keysOfTwoSlots(commands); other != nil {
			return app.Usagef("a cluster refuses %s with keys of several slots, such as %.60q and %.60q. Give them one hash tag, "+
				"as in MGET {{key:1}}:a {{key:1}}:b, or %s", strings.ToUpper(string(commands[0][0])), first, other, advice)
		}
	}
	for _, frames := range r.Workload.WatchExamples(slotExamples) {
		if watched, other := r.keysOfTwoSlots(resp.SplitCommands(slices.Concat(frames...))); other != nil {
			return app.Usagef("the steps from WATCH to its transaction share one connection, so a cluster needs their keys in one slot, "+
				"but %.60q is not in that of %.60q. Give them one hash tag, as in {{key:1}}:stock and {{key:1}}:orders, "+
				"move that step before the WATCH or after the transaction, or %s", other, watched, advice)
		}
	}
	return nil
}

// keysOfTwoSlots returns the first key of some commands, and one of another slot. That is nil if there is none.
func (r *Run) keysOfTwoSlots(commands [][][]byte) (first, other []byte) {
	var keys [][]byte
	for _, words := range commands {
		keys = append(keys, keysOf(words)...)
	}
	count := r.Target.Topology.Count()
	if i := slices.IndexFunc(keys, func(key []byte) bool { return count.Of(key) != count.Of(keys[0]) }); i > 0 {
		return keys[0], keys[i]
	}
	return nil, nil
}

// standaloneAdvice says how to get a target that takes keys of several slots in place of a cluster.
func standaloneAdvice(cluster targets.Description) string {
	const advice = "measure a standalone server"
	switch {
	case cluster.CrossSlot && cluster.Launched:
		return advice + " (--nodes 1 in place of --emulated)"
	case cluster.CrossSlot:
		return "use it as a standalone server (--address-only)"
	case !cluster.Launched:
		return advice
	case cluster.Product == product.Reference:
		return advice + " (--nodes 1 --control gossip)"
	}
	return advice + " (--nodes 1)"
}

// keysOf returns the keys of a command, as far as they are known.
func keysOf(words [][]byte) (names [][]byte) {
	if known := keyspec.Find(words); known != nil {
		keys, _ := known.Keys(nil, words)
		for _, key := range keys {
			names = append(names, words[key.Arg])
		}
	}
	return names
}

// slotExamples is the number of examples of each line. Two random keys may share a slot by chance.
const slotExamples = 4

// exampleRequests returns the commands of some requests of each line.
func exampleRequests(w *workloads.Workload) (all [][][][]byte) {
	for _, frame := range w.Examples(slotExamples) {
		all = append(all, resp.SplitCommands(frame))
	}
	return all
}
