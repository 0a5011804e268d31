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
			t.Errorf("Has(%d) = %t, want the opposite", s, !want)
		}
	}
	if set[0] != 1 || set[2047] != 0x80 {
		t.Errorf("first and last byte = %x and %x, want 1 and 80 as on the cluster bus", set[0], set[2047])
	}
}

// TestFlags checks that the flags have the same bits as on Redis's cluster bus.
func TestFlags(t *testing.T) {
	for flag, want := range map[Flags]Flags{Primary: 1, Replica: 2, Suspected: 4, Failed: 8, Myself: 16, Handshake: 32, NoAddress: 64, MeetFirst: 128, MigratesTo: 256, NoFailover: 512} {
		if flag != want {
			t.Errorf("flag = %d, want %d as on the cluster bus", flag, want)
		}
	}
}
