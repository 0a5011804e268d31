package keyset

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/effort"
	"slotbench/internal/redis/keyspec"
)

// The limits of a node whose slots may share its commands by their bytes.
const (
	maxScriptShare = 0.1 // of the commands' time
	// Requests of this mean size outweigh the smallest five times.
	largeRequestBytes = 128
	// Any mix of two commands stays below this if one takes at most four times as long.
	maxMismatch = 0.35
)

// isMixed reports whether the counters of a node's slots say nothing about their numbers of requests.
// A script without a #! line counts for no slot. And if a few large commands make up both the bytes
// and the time, a hot slot with small requests looks cold by either.
func isMixed(commands []effort.Command, bytesIn float64) bool {
	calls := lists.SumOf(commands, func(c effort.Command) float64 { return float64(c.Calls) })
	micros := lists.SumOf(commands, func(c effort.Command) float64 { return float64(c.Micros) })
	if calls == 0 || micros == 0 {
		return false
	}
	var scriptShare, mismatch float64 // mismatch is the share of calls that time would give to another command
	for _, c := range commands {
		timeShare := float64(c.Micros) / micros
		mismatch += max(0, float64(c.Calls)/calls-timeShare)
		if keyspec.Of(c.Name).Script() {
			scriptShare += timeShare
		}
	}
	return scriptShare > maxScriptShare || (mismatch > maxMismatch && bytesIn/calls > largeRequestBytes)
}
