package sim

import (
	"testing"
	"time"

	"slotbench/internal/redis/heartbeat"
	"slotbench/internal/testkit"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/gossip/plane"
)

func TestMeasure(t *testing.T) {
	const nodes = 30
	q := heartbeat.Simulation{Seed: 1, Nodes: nodes, Timeout: 5 * time.Second, For: 20 * time.Second}
	h, err := Measure(q)
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := Measure(q); again != h {
		t.Errorf("two measurements of the same cluster differ: %+v and %+v", h, again)
	}
	// Each second, a node pings one other node. It also pings every node that
	// was silent for half a timeout. Each ping is answered by a pong.
	least, most := 2.0*nodes*0.95, 2.0*nodes*(1+(nodes-1)/2.5)
	if h.Messages < least || h.Messages > most {
		t.Errorf("got %.1f messages per second; want %.1f to %.1f", h.Messages, least, most)
	}
	if size := h.Bytes / h.Messages; size < headerBytes+3*rumourBytes || size > headerBytes+4*rumourBytes+shardIDBytes {
		t.Errorf("mean message size is %.0f bytes; want about a header plus three rumours", size)
	}
	if h.Failed < q.Timeout || h.Failed > 2*q.Timeout {
		t.Errorf("a failure reached all nodes after %v; want one to two node timeouts of %v", h.Failed, q.Timeout)
	}
	if h.Joined <= 0 || h.Joined > 4*q.Timeout {
		t.Errorf("all nodes knew the new node after %v; want a positive duration of at most four node timeouts", h.Joined)
	}
	if _, err := Measure(heartbeat.Simulation{Nodes: 2}); err == nil {
		t.Error("Measure accepted a cluster of two nodes; want an error")
	}
}

// TestBusBytes compares the lengths from busBytes with the lengths of encoded
// messages.
func TestBusBytes(t *testing.T) {
	testkit.Long(t)
	seen := map[gossip.Type]int{}
	for seed := range uint64(10) {
		Run(Options{Seed: seed, New: func(id gossip.Identity, s gossip.Settings, seed uint64) Machine {
			return &broken{Machine: gossip.New(id, s, seed), take: func(e *gossip.Effects) {
				for _, s := range e.Send {
					seen[s.Message.Type]++
					if is, want := busBytes(s.Message), len(plane.AppendMessage(nil, s.Message)); is != int64(want) {
						t.Errorf("message of type %d: busBytes = %d, want the encoded length %d", s.Message.Type, is, want)
					}
				}
			}}
		}})
	}
	for _, wanted := range []gossip.Type{gossip.Ping, gossip.Pong, gossip.Fail, gossip.AuthRequest, gossip.AuthAck, gossip.Update} {
		if seen[wanted] == 0 {
			t.Errorf("no message of type %d was sent", wanted)
		}
	}
}
