package verdict

import (
	"fmt"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// judgePools reports requests that waited in the load generator while connections were idle.
func judgePools(rec *results.Record) []reason {
	if !rec.WaitedWithIdleConnections() {
		return nil
	}
	owner := "thread"
	if len(rec.Agents) >= len(rec.Client.BusyShare) {
		owner = "agent"
	}
	return []reason{{results.ClientBound, fmt.Sprintf(
		"requests waited %s (p99) for a connection of their own %s, while others of the %d were idle: raise --connections, or lower --%ss",
		human.Micros(rec.Pacing.Wait.P99), owner, rec.Config.Connections, owner)}}
}
