package targetstate

import (
	"slotbench/internal/redis/serverinfo"
)

// Evictions calls the given function for each node that has evicted keys since
// the run began. stats may hold more nodes than s.Before, because a replica may
// have taken over.
func (s Target) Evictions(stats []serverinfo.Stats, tell func(node serverinfo.Stats, keys int64)) {
	for i := range min(len(stats), len(s.Before)) {
		if evicted := stats[i].Evicted - s.Before[i].Evicted; stats[i].Addr != "" && s.Before[i].Evicted >= 0 && evicted > 0 {
			tell(stats[i], evicted)
		}
	}
}
