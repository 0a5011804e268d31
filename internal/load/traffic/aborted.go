package traffic

import (
	"bytes"
	"fmt"

	"slotbench/internal/redis/keyspec"
)

// When a WATCH aborts a transaction, Redis logs MULTI and EXEC with nothing between them. Dragonfly logs only
// the MULTI, so all later commands of that client would count as queued. This file adds the EXEC.

var execCommand = keyspec.Find([][]byte{[]byte("EXEC")})

// execLine returns an EXEC with the time and the client of a command.
func execLine(c *Command) []byte {
	return fmt.Appendf(nil, "%s [%d %s] \"EXEC\"\n", c.Stamp, c.DB, c.Client)
}

// cannotBeQueued reports whether a command proves that its client is in no transaction.
func cannotBeQueued(c *keyspec.Command) bool {
	return c != nil && (c.Name == "WATCH" || c.Name == "MULTI")
}

// abortBefore ends a transaction before the first command that followed its MULTI.
func (g *gatherer) abortBefore(first *gathered) {
	first.Buffer = *bytes.NewBuffer(append(first.exec, first.Bytes()...))
	g.transactions.Follow([]byte(first.client), execCommand)
	delete(g.watching, first.client)
}

// followWatch notes whether a client watches keys after a command.
func (g *gatherer) followWatch(client string, c *keyspec.Command, completes bool) {
	switch {
	case c == nil || !completes:
	case c.Name == "WATCH" && len(g.watching) < maxOpenTransactions:
		g.watching[client] = true
	case c.Name == "UNWATCH", c.Is(keyspec.Transacts):
		delete(g.watching, client)
	}
}
