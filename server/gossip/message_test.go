package gossip

import (
	"testing"

	"slotbench/internal/redis/slot"
)

func TestSlots(t *testing.T) {
	var set Slots
	set.Add(0)
	set.Add(16383)
	for s := range slot.Slot(slot.DefaultCount) {
		if want := s == 0 || s == 16383; set.Has(s) != want {
			t.Errorf("slot %d: %t", s, !want)
		}
	}
	if set[0] != 1 || set[2047] != 0x80 {
		t.Errorf("the bits are not where the bus has them: %x … %x", set[0], set[2047])
	}
}

// TestFlags checks that the flags have the same bits as on Redis's cluster bus.
func TestFlags(t *testing.T) {
	for flag, want := range map[Flags]Flags{Primary: 1, Replica: 2, Suspected: 4, Failed: 8, Myself: 16, Handshake: 32, NoAddress: 64, MeetFirst: 128, MigratesTo: 256, NoFailover: 512} {
		if flag != want {
			t.Errorf("a flag is %d, on the bus %d", flag, want)
		}
	}
}
