package scripted

import (
	"slices"
	"testing"

	"slotbench/internal/redis/peer"
)

// StartFront starts a node in front of a server, and returns its address. It passes on
// each command for which answer returns nil. All its clients share one connection to the
// server, so they must not block or leave a transaction open; HELLO is unknown.
func StartFront(t testing.TB, server string, answer func(words []string) []byte) (addr string) {
	t.Helper()
	conn := peer.Dial(t, server)
	front := Start(t, 1, func(_ int, words []string) []byte {
		if words[0] == "HELLO" {
			return Unknown(words)
		}
		if reply := answer(words); reply != nil {
			return reply
		}
		return conn.Do(words...)
	})
	return front.Nodes[0].Addr()
}

// StartDragonflyFront is like StartFront, but the node has Dragonfly's transactions, of which the
// server sees only the commands that are carried out. refusal returns nil for a command that is allowed.
func StartDragonflyFront(t testing.TB, server string, refusal func(words []string) []byte) (addr string) {
	t.Helper()
	conn := peer.Dial(t, server)
	pass := func(_ int, words []string) []byte {
		if words[0] == "HELLO" {
			return Unknown(words)
		}
		return slices.Clone(conn.Do(words...))
	}
	return start(t, 1, pass, func(_ int, words []string) []byte { return refusal(words) }).Nodes[0].Addr()
}

// Forbidden returns the error for a command that the user's ACL does not allow.
func Forbidden(words []string) []byte {
	return []byte("-NOPERM User default has no permissions to run the '" + words[0] + "' command\r\n")
}
