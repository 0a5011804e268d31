package admin

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// answersNil returns the address of a proxy that passes some commands on, and answers all others with nil.
func answersNil(t *testing.T, server *peer.Conn, passed ...string) string {
	var mu sync.Mutex
	return scripted.Start(t, 1, func(_ int, words []string) []byte {
		switch {
		case words[0] == "HELLO":
			return scripted.Unknown(words)
		case !slices.Contains(passed, words[0]):
			return resp.AppendNull(nil, 2)
		}
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(server.Do(words...))
	}).Nodes[0].Addr()
}

// TestLockIsHeldOnlyIfReadBack takes and renews a lock through proxies that lose commands.
func TestLockIsHeldOnlyIfReadBack(t *testing.T) {
	addr := peer.Start(t)
	server := peer.Dial(t, addr)
	for passed, held := range map[string]bool{"": false, "GET": false, "SET": false, "EVAL": true, "SET GET": true} {
		server.Do("DEL", LockKey)
		access := targets.Access{Addrs: []string{answersNil(t, peer.Dial(t, addr), strings.Fields(passed)...)}}
		said := ""
		l, _, err := Take(t.Context(), access, Options{Own: NewHolder("test"), Say: func(text string) { said += text }})
		if !held && errors.Is(err, ErrNotReadBack) {
			continue
		}
		if !held || err != nil {
			t.Fatalf("%q: %v", passed, err)
		}
		if err := l.Note(t.Context(), func(h *Holder) { h.From = "renewed" }); err != nil {
			t.Errorf("%q: %v", passed, err)
		}
		value := server.Value("GET", LockKey).Text
		if !l.Stored() || !strings.Contains(value, "renewed") || said != "" {
			t.Errorf("only %q arrive: held: %t, value %q, messages %q", passed, l.Stored(), value, said)
		}
		_ = l.Release(t.Context(), false)
	}
}

// TestEmptyValueIsNoLock finds an empty string in place of the lock.
func TestEmptyValueIsNoLock(t *testing.T) {
	addr := peer.Start(t)
	peer.Dial(t, addr).Do("SET", LockKey, "")
	_, _, err := Take(t.Context(), targets.Access{Addrs: []string{addr}}, Options{Own: NewHolder("test")})
	if err == nil || !strings.Contains(err.Error(), "holds something else") {
		t.Errorf("got %v", err)
	}
}
