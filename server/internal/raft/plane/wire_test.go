package plane

import (
	"reflect"
	"testing"

	"slotbench/server/internal/raft"
)

func TestRelayedMessage(t *testing.T) {
	want := raft.Message{Relayed: &raft.Message{From: 1, For: 2, Beat: &raft.Beat{ID: "a", Relay: true}}}
	frame := encodeMessage(want)
	got, err := decodeMessage(raft.Message{}, kind(frame[frameHead-1]), frame[frameHead:])
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decoded %+v, %v; want %+v", got.Relayed, err, want.Relayed)
	}
	for end := frameHead; end < len(frame); end++ {
		if _, err := decodeMessage(raft.Message{}, relayFrame, frame[frameHead:end]); err == nil {
			t.Errorf("the first %d bytes are decoded without an error", end)
		}
	}
}
