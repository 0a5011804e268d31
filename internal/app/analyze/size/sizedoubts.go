package size

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// This file finds reasons why the sizes of the keys may not be what they add to
// used_memory. Whatever imitates these sizes inherits their error.

const (
	usualBacklogBytes = 1 << 20
	leastSpareBytes   = 400e3 // of one server; a few clients take less
)

// DoubtSizes returns a clause if the servers' used_memory contradicts the sizes of the
// keys. stringBytes is the memory of the strings that can have unused room.
func DoubtSizes(s *keyset.Summary, stringBytes float64) []string {
	usages := UsagesOf(s)
	if excess := ExcessOf(usages); excess > 0 {
		return []string{fmt.Sprintf("the sizes in the input add up to %s more than used_memory allows", human.Bytes(excess))}
	}
	if all := footprint.Sum(s.Servers()); all.Unexplained > 0 && all.Disagrees() {
		return []string{fmt.Sprintf("used_memory shows %s that the sizes of the keys do not explain", human.Bytes(all.Unexplained))}
	}
	if s.FreedBytes > 0 {
		return []string{fmt.Sprintf("the server has reloaded its streams, which take %s more when they are written", human.Bytes(s.FreedBytes))}
	}
	writer := writerOf(s)
	empty := float64(writer.EmptyBytes(writer.Cluster || s.Recipe().Cluster || len(usages) > 1))
	spare := lists.SumOf(usages, func(u Usage) float64 {
		if rest := u.OutsideBytes - empty - min(u.backlogBytes, usualBacklogBytes); !u.Live && rest > leastSpareBytes {
			return rest
		}
		return 0
	})
	if spare = min(spare, maxSpare*stringBytes); spare <= modelError*float64(s.Bytes) {
		return nil
	}
	return []string{fmt.Sprintf("by the used_memory in the RDB file, the keyspace may take %s more (%s), as strings do after SETBIT or APPEND, "+
		"unless that was buffers or scripts; the running server tells which", human.Bytes(spare), human.Change(spare/float64(s.Bytes)))}
}

// ExcessOfKeys is ExcessOf for the keys alone: it leaves room for their tables too.
func ExcessOfKeys(s *keyset.Summary) float64 {
	excess := ExcessOf(UsagesOf(s))
	if excess == 0 {
		return 0
	}
	return excess + float64(s.Keys)*modelledOverhead(s, false).KeyBytes
}
