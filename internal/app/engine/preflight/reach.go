package preflight

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/discreet"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

// findForeignKeys finds out whether the run can change only keys that it makes
// itself. For that, every key must begin with the run's prefix, and no key of that
// name may exist yet. With --reuse, a key may exist if its value shows that a run
// wrote it. A trace must be confined to the prefix.
func (s *Statement) findForeignKeys(ctx context.Context) {
	r := s.run
	if !s.Writes || !s.Shared || r.Preloaded {
		return
	}
	doubt := func(reason, remedy string) {
		s.foreign = append(s.foreign, reason)
		if !r.Overwrite {
			s.need(Overwrite, reason, remedy)
		}
	}
	reach := r.Workload.Reach()
	if s.ofBenchmarks && known.Same(s.others.Total, s.others.Beside) {
		return // no other database has a key either
	}
	if doubts := r.doubts(ctx, reach); len(doubts) > 0 {
		doubt("the workload may change keys outside its prefix, because "+strings.Join(doubts, ", and "),
			"use an empty system, or add --overwrite if such keys may be changed")
	}
	if s.ofBenchmarks || (admin.IsRunPrefix(r.Prefix) && (!r.GivenPrefix || r.Reuse)) {
		return
	}
	if r.Overwrite { // a search could take long, and would decide nothing
		s.foreign = append(s.foreign, "--overwrite allows the run to change any key with the name of one of its own")
		return
	}
	finder := newFinder(r.Target, s.pace(true))
	defer finder.close()
	finder.isOwn = r.Earlier.wrote
	finder.ownStamps = r.Reuse
	remedy := "choose another --key-prefix, or add --overwrite if such keys may be changed"
	if r.line() != nil { // redis-benchmark has no option for a prefix
		remedy = "use other names of keys or an empty database, or add --overwrite if such keys may be changed"
	}
	_, isRecorded := r.Demand.(OfTrace)
	namesKeys := !isRecorded || r.KeyNames
	switch taken, err := finder.find(ctx, r.Prefix, r.Demand.names(s)).Get(); {
	case err != nil:
		doubt(fmt.Sprintf("loadgen cannot tell whether the run would overwrite keys (%v)", err), remedy)
	case taken != nil && r.Reuse:
		doubt(fmt.Sprintf("the system holds the key %.100q, which the run may overwrite or delete, "+
			"and its value does not show that an earlier run wrote it", *taken), remedy)
	case taken != nil:
		doubt(fmt.Sprintf("the system holds the key %s, which the run may overwrite or delete", discreet.Key(*taken, namesKeys)), remedy)
	}
	s.scanned = finder.scanned
}

// doubts returns the reasons why a workload may change keys outside its prefix. It
// asks the target for the keys of commands that only the target knows.
func (r *Run) doubts(ctx context.Context, reach workloads.Reach) []string {
	doubts := slices.Clone(reach.Doubts)
	for _, words := range reach.Unlisted {
		if r.onlyReads(ctx, words[0]) {
			continue
		}
		keys, err := r.Target.Cluster.Command(ctx, 0, append([]string{"COMMAND", "GETKEYS"}, words...)...)
		if err != nil {
			doubts = append(doubts, fmt.Sprintf("the keys of %s are not known (%v)", words[0], err))
		} else if slices.ContainsFunc(strings.Split(keys, "\n"), func(key string) bool { return key != reach.Example() }) {
			doubts = append(doubts, fmt.Sprintf("%s has a key that is not written as {key}", words[0]))
		}
	}
	return doubts
}

func (OfWorkload) names(s *Statement) keyNames {
	r, otherKeys := s.run, s.others.AtLeast
	reach := r.Workload.Reach()
	if reach.Names != nil && !r.FillMisses && max(quickScanKeys, s.asScanned(reach.NameCount)) < otherKeys {
		return keyNames{each: func(_ context.Context, visit func([]byte) bool) error {
			reach.Names(visit)
			return nil
		}}
	}
	scanFirst := s.asScanned(r.Workload.Keys())
	if r.Workload.HasCommands() || scanFirst < otherKeys { // a longer scan would be in vain
		scanFirst = 0
	}
	return keyNames{scanFirst: scanFirst, beginnings: reach.Beginnings, each: func(_ context.Context, visit func([]byte) bool) error {
		for _, key := range reach.Literals {
			if !visit([]byte(key)) {
				return nil
			}
		}
		if r.Workload.HasCommands() {
			return nil
		}
		var key []byte
		for i := range r.Workload.Keys() {
			if key = r.Workload.AppendKey(key[:0], i); !visit(key) {
				break
			}
		}
		return nil
	}}
}
