package preflight

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/workloads/replay"
)

// OfTrace is the Demand of recorded traffic. Only its starting state has a known size.
type OfTrace struct{ Options replay.Options }

func (d OfTrace) preloadRequests(*Run) int64 { return d.Options.Restored() }

func (d OfTrace) writes(context.Context, *Run, bool) bool { return !d.Options.ReadOnly }

func (d OfTrace) names(*Statement) keyNames { return keyNames{each: replay.New(d.Options).EachWritten} }

func (d OfTrace) samples(r *Run) (commands [][]any, prefix string) { return nil, r.Prefix }

// objects returns the first library of each name.
func (d OfTrace) objects(*Run) (all []Object, varies bool) {
	for _, source := range d.Options.Libraries {
		name := libraryName.FindStringSubmatch(source)
		if name != nil && !slices.ContainsFunc(all, func(o Object) bool { return o.Name == name[1] }) {
			all = append(all, Object{Kind: library, Name: name[1], source: source})
		}
	}
	return all, false
}

func (d OfTrace) estimate(e *estimate, _ *Run, t *slot.Topology) {
	e.restored = restoredBytes(d.Options, t)
}

// restoredBytes returns the memory of a replay's starting state on each node.
func restoredBytes(o replay.Options, t *slot.Topology) []float64 {
	if o.Restored() == 0 {
		return nil
	}
	bytes := make([]float64, len(t.Nodes))
	for s, size := range o.Survey.SlotBytes {
		owner := t.Owner(slot.Slot(s * int(t.Count()) / len(o.Survey.SlotBytes)))
		bytes[max(0, owner)] += float64(size) * float64(o.Amplify)
	}
	for i := range bytes {
		bytes[i] += float64(o.Restored()) * float64(len(o.Prefix)) / float64(len(bytes))
	}
	return bytes
}

func (d OfTrace) dataText(m *Memory) string {
	if m.restored == nil {
		return "the keys of the trace"
	}
	return fmt.Sprintf("%s (%s) and those of the log", human.Counted(d.Options.Restored(), "recorded key"), human.Bytes(lists.Sum(m.restored)))
}

func (d OfTrace) unprefixedText() string { return "They have their recorded names" }
