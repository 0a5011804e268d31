package traffic

import "slotbench/internal/redis/keyspec"

// maxOpenTransactions is above the number of clients that a server accepts. Only clients that
// disconnect after MULTI can fill it.
const maxOpenTransactions = 1 << 16

// Transactions holds the clients of a log that are between MULTI and EXEC. That divides the log
// into requests: a command, a script with its calls, or a whole transaction.
//
// MONITOR shows MULTI when it arrives, and the other commands when EXEC runs them, so the
// lines of other clients may lie in between.
type Transactions struct{ open map[string]bool }

// Open reports whether a client is in a transaction.
func (t *Transactions) Open(client []byte) bool { return t.open[string(client)] }

// Follow takes the next command of the log, which is nil if it is unknown. It reports whether
// that command completes a request.
func (t *Transactions) Follow(client []byte, c *keyspec.Command) (completes bool) {
	switch {
	case string(client) == scriptClient:
		return false
	case c == nil:
	case c.Name == "MULTI" && len(t.open) < maxOpenTransactions:
		if t.open == nil {
			t.open = map[string]bool{}
		}
		t.open[string(client)] = true
	case c.Is(keyspec.Transacts), c.Name == "RESET", c.Name == "QUIT":
		delete(t.open, string(client))
	}
	return !t.Open(client)
}
