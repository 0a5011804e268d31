package rehearse

import (
	"testing"

	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
)

func TestPendingEntriesOverstateAStream(t *testing.T) {
	k := &BigKey{Bytes: 172e6, Elements: 300_000, class: new(template.Class)}
	k.class.Kind = rdb.Stream
	for entryBytes, want := range map[int]bool{0: false, 30: true, 500: false} {
		if got := isOverstated(k, [][]byte{make([]byte, entryBytes*k.sampledElements())}); got != want {
			t.Errorf("entries of %d bytes: %t, want %t", entryBytes, got, want)
		}
	}
}
