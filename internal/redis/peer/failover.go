package peer

import (
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// failoverAgain is longer than the five seconds after which a server gives up a manual
// failover, without telling the client.
const failoverAgain = 6 * time.Second

// Promote repeats a manual failover until promoted returns true. order sends CLUSTER
// FAILOVER to the replica. One attempt is not enough if a node stalls, or if a primary
// refuses its vote because its view of the replica or of the slots is outdated.
func Promote(t testing.TB, order func(), promoted func() bool) {
	t.Helper()
	var ordered time.Time
	testkit.Until(t, "the replica has become a primary", func() bool {
		if time.Since(ordered) > failoverAgain {
			order()
			ordered = time.Now()
		}
		return promoted()
	})
}

// Promote makes a replica in a cluster the primary.
func (c *Conn) Promote() {
	c.t.Helper()
	Promote(c.t, func() { c.Do("CLUSTER", "FAILOVER") }, func() bool {
		return strings.Contains(c.Text("INFO", "replication"), "role:master")
	})
}
