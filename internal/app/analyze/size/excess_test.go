package size

import (
	"math"
	"testing"

	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

func TestPendingEntriesBearTheExcess(t *testing.T) {
	server := footprint.Server{Compared: true, Used: 15e6, Base: 1e6, Keys: 27e6}
	s := &keyset.Summary{Inputs: []keyset.Note{{Format: keyset.Live, Servers: []footprint.Server{server}}}}
	s.Streams = []keyset.Stream{{Key: "events", Bytes: 17e6, Pending: 30_000}}
	stream, other := slot.Of([]byte("events")), slot.Of([]byte("board"))
	memory := make([]float64, slot.DefaultCount)
	memory[stream] = 17e6
	memory[other] = 10e6
	if got := WithoutExcess(memory, s); math.Abs(got[stream]-4e6) > 1 || math.Abs(got[other]-10e6) > 1 {
		t.Errorf("the stream has %.0f bytes and the other slot %.0f, want 4 MB and 10 MB", got[stream], got[other])
	}
}
