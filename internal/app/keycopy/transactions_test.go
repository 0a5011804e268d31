package keycopy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/server/node/nodetest"
	"slotbench/targets/nodes/scripted"
)

// TestRefusedTransactionChangesNothing replaces a key with a large value, on a target that carries
// out whatever follows a refused command. Whichever command is refused, the old value must stay,
// without a TTL and without a temporary key.
func TestRefusedTransactionChangesNothing(t *testing.T) {
	source := start(t)
	words := []string{"RPUSH", "big"}
	for n := range 600 {
		words = append(words, fmt.Sprintf("%01000d", n))
	}
	source.Text("CONFIG", "SET", "rdbcompression", "no")
	source.Value(words...)
	for _, forbidden := range [][]string{
		{"PERSIST"}, {"PERSIST", "DISCARD"}, {"RENAME"}, {"UNLINK"}, {"UNLINK", "MULTI"}, {"MULTI"}, {"EXEC"}, {"RPUSH"},
	} {
		t.Run(fmt.Sprint(forbidden), func(t *testing.T) {
			addr := nodetest.Start(t)
			behind := peer.Dial(t, addr)
			behind.Text("SET", "big", "old")
			front := scripted.StartDragonflyFront(t, addr, func(words []string) []byte {
				if words[0] == "RESTORE" || slices.Contains(forbidden, words[0]) {
					return scripted.ForbiddenByDragonfly()
				}
				return nil
			})
			target := &server{t: t, addr: front}
			summary, err := Copy(t.Context(), Running(source.nodes()), target.nodes(), Options{OnConflict: Replace})
			if err == nil && len(summary.Refused) == 0 {
				t.Error("the copy reports no refusal")
			}
			if keys := behind.Keys(); !slices.Equal(keys, []string{"big"}) {
				t.Errorf("the target holds %q", keys)
			}
			if value, ttl := string(behind.Do("GET", "big")), string(behind.Do("TTL", "big")); value != "$3\r\nold\r\n" || ttl != ":-1\r\n" {
				t.Errorf("the key has the value %q and the TTL %q", value, ttl)
			}
		})
	}
}

// TestLongListIsNotRestoredIntoDragonfly lacks the right to write a list in pieces.
func TestLongListIsNotRestoredIntoDragonfly(t *testing.T) {
	source := start(t)
	words := []string{"RPUSH", "big"}
	for n := range 50 {
		words = append(words, fmt.Sprintf("%0100000d", n))
	}
	source.Value(words...)
	addr := nodetest.Start(t)
	behind, asked := peer.Dial(t, addr), peer.Dial(t, addr)
	behind.Text("SET", "big", "old")
	front := scripted.StartDragonflyFront(t, addr, func(words []string) []byte {
		switch {
		case words[0] == "RPUSH":
			return scripted.ForbiddenByDragonfly()
		case slices.Equal(words, []string{"INFO", "server"}):
			return resp.AppendBulk(nil, asked.Text(words...)+"dragonfly_version:df-v1.40.1\r\n")
		}
		return nil
	})
	target := &server{t: t, addr: front}
	summary, _ := Copy(t.Context(), Running(source.nodes()), target.nodes(), Options{OnConflict: Replace})
	if kind := behind.Text("TYPE", "big"); kind != "string" || !strings.Contains(fmt.Sprint(summary.Refused), "NOPERM") {
		t.Errorf("the key is a %s, and the refusals are %v", kind, summary.Refused)
	}
}
