package metrics

import (
	"cmp"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads"
)

// nullWhereMissing lists the commands that answer null if their key does not
// exist. The results count those answers as misses.
var nullWhereMissing = []string{"GET", "GETDEL", "GETEX", "HGET", "LPOP", "RPOP", "ZSCORE"}

// maxNotFound returns an upper bound on how many of op's requests found no key.
// Some servers leave such requests out of their per-slot counts.
func maxNotFound(op workloads.Operation, sent results.Operation) int64 {
	command := keyspec.Named(op.Command)
	switch {
	case command != nil && command.Makes():
		return 0
	case slices.Contains(nullWhereMissing, op.Command):
		return sent.Misses
	}
	return sent.Requests
}

// CompareAccounts compares two counts of operations for each slot: those that
// the servers counted, and those that the load generator sent. The agreement is nil
// if the target does not count by slot, or if whyNot says why they must differ.
//
// leftOut holds the slots that were scheduled to migrate. In these slots, two nodes
// each counted a part of the operations, and the pause probe sent requests too. It also
// holds the slots of the run's locks.
func (r Run) CompareAccounts(m *Measurement, whyNot string, leftOut []slot.Slot,
) (a *results.Agreement, apart []results.SlotDifference, notices notice.List) {
	if m.Before.Slots == nil || m.After.Slots == nil {
		return nil, nil, nil
	}
	if whyNot != "" {
		notices.Addf(slotCountsUnchecked, "the servers' accounts by slot were not compared: %s", whyNot)
		return nil, nil, notices
	}
	server, counted := slotOps(m.Before.Slots, m.After.Slots, len(m.Result.Slots))
	moving := make([]bool, len(m.Result.Slots))
	for _, s := range leftOut {
		moving[s] = true
	}
	var unexplained int64
	if m.Result.Totals.Redirects != nil {
		unexplained += m.Result.Totals.Redirects.Moved + m.Result.Totals.Redirects.Ask + m.Result.Totals.Redirects.TryAgain
	}
	unexplained += m.Result.Totals.Errors
	var missing int64
	for i, op := range r.Workload.Ops() {
		if i < len(m.Result.Operations) {
			missing += maxNotFound(op, m.Result.Operations[i])
		}
	}
	a = agree(server, counted, m.Result.Slots, moving, unexplained, missing)
	if a != nil && a.SlotsApart > 0 { // list the differences, without the slots that were left out
		for s := range server {
			if !counted[s] || moving[s] {
				server[s] = m.Result.Slots[s]
			}
		}
		apart, _ = differingSlots(server, m.Result.Slots)
	}
	if a != nil && !a.Explained {
		notices.Addf(slotCountsDiffer, "in %d slots the servers counted a different number of operations than the load generator sent (%d "+
			"against %d): somebody else uses the system, or one of the two is wrong",
			a.SlotsApart, a.ServerOps, a.ClientOps)
	}
	return a, apart, notices
}

// slotOps returns how many operations the nodes counted in each slot between
// two snapshots. counted reports for each slot whether any node counted it.
func slotOps(before, after [][]targets.SlotStats, slots int) (ops []int64, counted []bool) {
	ops, counted = make([]int64, slots), make([]bool, slots)
	add := func(accounts [][]targets.SlotStats, sign int64) {
		for _, node := range accounts {
			for _, s := range node {
				if int(s.Slot) < slots && s.Reads >= 0 && s.Writes >= 0 {
					ops[s.Slot] += sign * (s.Reads + s.Writes)
					counted[s.Slot] = true
				}
			}
		}
	}
	add(before, -1)
	add(after, 1)
	return ops, counted
}

// agree compares the operations that the servers and the client counted in each
// slot. It skips slots that no server counted, and those in leftOut. It returns
// nil if no slot remains.
//
// doubtful is the number of requests that may have been counted twice, or by
// one side only. notFound is the number of requests that may have found no key,
// which some servers do not count. The result is marked as explained if these
// requests can explain all differences.
func agree(server []int64, counted []bool, client []int64, leftOut []bool, doubtful, notFound int64) *results.Agreement {
	a := &results.Agreement{}
	compared := 0
	var more, fewer int64 // operations that only the servers counted, and that only the client counted
	for s := range server {
		if !counted[s] || leftOut[s] {
			continue
		}
		compared++
		a.ServerOps += server[s]
		a.ClientOps += client[s]
		if server[s] != client[s] {
			a.SlotsApart++
			more += max(0, server[s]-client[s])
			fewer += max(0, client[s]-server[s])
		}
	}
	if compared == 0 {
		return nil
	}
	a.Explained = more+max(0, fewer-notFound) <= doubtful
	return a
}

// differingSlots returns the slots in which two counts differ, those with the
// largest differences first. The list has at most results.MaxApart slots; the
// second result is the total number of differing slots.
func differingSlots(server, client []int64) (list []results.SlotDifference, all int) {
	list = []results.SlotDifference{}
	for s := range server {
		if server[s] != client[s] {
			list = append(list, results.SlotDifference{Slot: s, Server: server[s], Client: client[s]})
		}
	}
	size := func(d results.SlotDifference) int64 { return max(d.Server-d.Client, d.Client-d.Server) }
	slices.SortStableFunc(list, func(a, b results.SlotDifference) int { return cmp.Compare(size(b), size(a)) })
	return list[:min(len(list), results.MaxApart)], len(list)
}
