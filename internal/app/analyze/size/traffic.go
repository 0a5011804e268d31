package size

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// loggedSeconds returns the time that the MONITOR logs among the inputs cover. It
// returns 0 if that says nothing about a rate: other inputs count operations too,
// or the logs were not recorded at the same time.
func loggedSeconds(s *keyset.Summary) float64 {
	var all keyset.Period
	longest := 0.0
	for _, in := range s.Inputs {
		if in.Format == keyset.Monitor {
			all = all.Join(in.Period)
			longest = max(longest, in.Period.Seconds())
		}
	}
	const leastOverlap = 0.8
	if s.LoggedRequests != s.Ops || longest < leastOverlap*all.Seconds() {
		return 0
	}
	return all.Seconds()
}

// requestShares returns each slot's share of the requests. If the inputs have no
// operations, all keys are taken to be requested equally often.
func requestShares(s *keyset.Summary) []float64 {
	by, all := keyset.Keys, s.Keys
	if s.Ops > 0 {
		by, all = keyset.Ops, s.Ops
	}
	return lists.Map(s.Bins.BySlot(by, slot.DefaultCount), func(n uint64) float64 { return float64(n) / float64(all) })
}
