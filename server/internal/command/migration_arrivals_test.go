package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/journal"
)

// slotStreams holds what Redis 8.8 and Valkey 9.1 sent to their replicas while
// slots moved. Repeated commands were removed. After ">", each line names the
// keys that clients can then see. The key a is in slot 15495, b in 3300 and c
// in 7365.
const (
	redisTask   = "386ef524e284512d7b0b43e2b390494c5ea3fb65:fccc2b04c8d6784374dd37519656044b580695b4:fa004a5c107a43b6d54006553bbb070c46d7560f"
	valkeyName  = "2af9586599d6c8e17a8992534428386e0b2de4d2"
	slotStreams = `
# Redis: slots arrive
SET a 1                                                                       > a
CLUSTER SYNCSLOTS CONF ASM-TASK ` + redisTask + `:import:accumulate-buffer:0-99_3000-3400 > a
CLUSTER SYNCSLOTS CONF SLOT-INFO 3300:2:0                                     > a
SET b 1                                                                       > a
CLUSTER SYNCSLOTS CONF ASM-TASK ` + redisTask + `:import:completed:0-99_3000-3400 > a b
# Redis: slots leave
CLUSTER SYNCSLOTS CONF ASM-TASK ` + redisTask + `:migrate:completed:0-99_3000-3400 > a b
TRIMSLOTS RANGES 2 0 99 3000 3400                                             > a
# Redis: a migration fails
CLUSTER SYNCSLOTS CONF ASM-TASK ` + redisTask + `:import:accumulate-buffer:3300 > a
SET b 1                                                                       > a
CLUSTER SYNCSLOTS CONF ASM-TASK ` + redisTask + `:import:failed:3300          > a b
TRIMSLOTS RANGES 1 3300 3300                                                  > a
SET b 1                                                                       > a b
SFLUSH 0 5000 7000 8000 SYNC                                                  > a
# Valkey: slots arrive
CLUSTER SYNCSLOTS ESTABLISH SOURCE ` + valkeyName + ` NAME ` + valkeyName + ` SLOTSRANGE 0 99 3000 3400 > a
CLUSTER SYNCSLOTS ACK                                                         > a
SET b 1                                                                       > a
CLUSTER SYNCSLOTS SNAPSHOT-EOF                                                > a
CLUSTER SYNCSLOTS PAUSED                                                      > a
CLUSTER SYNCSLOTS FAILOVER-GRANTED                                            > a
CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME ` + valkeyName + ` MESSAGE ""     > a b
# Valkey: slots are opened, emptied and given away
CLUSTER SETSLOT 3300 MIGRATING ` + valkeyName + `                             > a b
CLUSTER FLUSHSLOT 3300                                                        > a
CLUSTER SETSLOT 3300 NODE ` + valkeyName + `                                  > a
CLUSTER FAILOVER FORCE REPLICAID ` + valkeyName + `                           > a
# in a transaction
SET b 1                                                                       > a b
MULTI                                                                         > a b
SET c 1                                                                       > a b
CLUSTER FLUSHSLOT 3300 ASYNC                                                  > a b
TRIMSLOTS RANGES 1 7365 7365                                                  > a b
SET c 2                                                                       > a b
EXEC                                                                          > a c
`
)

func TestSlotMigrationsInStreams(t *testing.T) {
	w := newTestDispatcher(t, streamLimits[0], journal.New(0, 1<<20))
	a := w.d.NewApplier()
	for line := range strings.Lines(slotStreams) {
		text, want, hasCommand := strings.Cut(strings.TrimSpace(line), "> ")
		if !hasCommand {
			continue
		}
		var args [][]byte
		for _, word := range strings.Fields(text) {
			args = append(args, []byte(strings.ReplaceAll(word, "_", " ")))
		}
		if reply := a.Apply(args, 0); len(reply) == 0 || reply[0] == '-' {
			t.Fatalf("%s: got %q, want success", text, reply)
		}
		var seen []string
		for _, key := range []string{"a", "b", "c"} {
			if strings.Contains(w.run(newClient(), "KEYS", "*"), "\n"+key+"\r") {
				seen = append(seen, key)
			}
			if in := strings.Contains(w.run(newClient(), "SCAN", "0", "COUNT", "1000"), "\n"+key+"\r"); in != slices.Contains(seen, key) {
				t.Errorf("%s: SCAN disagrees with KEYS about key %s (found by SCAN: %v)", text, key, in)
			}
		}
		if got := strings.Join(seen, " "); got != want {
			t.Errorf("%s: clients see %q, want %q", text, got, want)
		}
		if size := w.run(newClient(), "DBSIZE"); size != fmt.Sprintf(":%d\r\n", len(seen)) {
			t.Errorf("%s: DBSIZE = %q, but the visible keys are %q", text, size, seen)
		}
		if key := w.run(newClient(), "RANDOMKEY"); len(seen) == 1 && key != "$1\r\na\r\n" {
			t.Errorf("%s: RANDOMKEY = %q, want the only visible key, a", text, key)
		}
	}
	for _, words := range [][]string{{"TRIMSLOTS", "RANGES", "1", "0", "1"}, {"CLUSTER", "FLUSHSLOT", "1"}} {
		if reply := w.run(newClient(), words...); !strings.HasPrefix(reply, "-ERR unknown") {
			t.Errorf("%q from an ordinary client got %q, want an unknown command error", words, reply)
		}
	}
}

// TestNewPrimaryDeletesArrivingSlots replaces a primary while slots are moving
// to it. The replica that takes over must delete the keys of these slots.
func TestNewPrimaryDeletesArrivingSlots(t *testing.T) {
	log := journal.New(0, 1<<20)
	w := newTestDispatcher(t, streamLimits[0], log)
	w.d.ReadJournal(true)
	a := w.d.NewApplier()
	for _, line := range []string{
		"SET b 1",
		"CLUSTER SYNCSLOTS ESTABLISH SOURCE s NAME one SLOTSRANGE 3300 3301",
		"CLUSTER SYNCSLOTS ESTABLISH SOURCE s NAME two SLOTSRANGE 5 5",
		"CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME two",
	} {
		a.Apply(byteWords(strings.Fields(line)...), 0)
	}
	var emptied []slot.Slot
	w.d.EndArrivals(func(slots []slot.Slot) {
		if size := w.run(newClient(), "DBSIZE"); size != ":0\r\n" {
			t.Errorf("DBSIZE = %q before the deletion, want 0 because the keys are still hidden", size)
		}
		emptied = append(emptied, slots...)
	})
	if !slices.Equal(emptied, []slot.Slot{3300, 3301}) {
		t.Errorf("emptied slots = %v, want [3300 3301]", emptied)
	}
	if log.End() == 0 {
		t.Error("the failure of the migration is not reported to other replicas")
	}
	if size := w.run(newClient(), "DBSIZE"); size != ":1\r\n" {
		t.Errorf("DBSIZE = %q after EndArrivals, want 1 because no key is hidden any more", size)
	}
}
