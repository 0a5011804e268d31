package redisclient

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

func TestAFullServerGivesItsReason(t *testing.T) {
	addr := peer.Start(t)
	peer.Dial(t, addr).Text("CONFIG", "SET", "maxclients", "1")
	for _, o := range []Options{{Addr: addr}, {Addr: addr, Retries: true}, {Addr: addr, Pinned: true}} {
		client := New(o)
		err := client.Do(t.Context(), "PING").Err()
		if err == nil || !strings.Contains(err.Error(), "max number of clients") || IsErrorReply(err) {
			t.Errorf("%+v: got %v, want a failed connection with the server's reason", o, err)
		}
		_ = client.Close()
	}
}
