package gossip

import (
	"context"
	"math"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server/sim"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// TestSimulatedGossip compares the simulated results with what the protocol
// requires. In a cluster of ten nodes, a message has 2256 bytes and some
// extensions. It also describes up to three other nodes, at 104 bytes each.
// Every pair of nodes exchanges pings at least twice per node timeout.
func TestSimulatedGossip(t *testing.T) {
	row, err := Simulate(context.Background(), sim.Measure, 10, 2*time.Second, nil)
	if err != nil {
		t.Fatal(err)
	}
	if row.Links != 90 || row.MessageBytes < 2256+104 || row.MessageBytes > 2256+3*104+200 || row.Claimed != 100 {
		t.Errorf("unexpected row for 10 simulated nodes: %+v", row)
	}
	if want := row.MessagesPerSec * row.MessageBytes; math.Abs(row.BytesPerSec-want) > 1 || row.MessagesPerSec < 20 || row.MessagesPerSec > 2*180 {
		t.Errorf("got %g messages and %g bytes per second; want 20 to 360 messages, and bytes = messages * size", row.MessagesPerSec, row.BytesPerSec)
	}
	if row.JoinedSeconds == nil || row.FailedSeconds == nil || *row.FailedSeconds < 2 || *row.FailedSeconds > 8 {
		t.Errorf("propagation times: join %v, failure %v; want both set, and 2 to 8 s for the failure", row.JoinedSeconds, row.FailedSeconds)
	}
	interrupted, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Simulate(interrupted, sim.Measure, 100, 15*time.Second, nil); err == nil {
		t.Error("Simulate succeeded with a cancelled context; want an error")
	}
}

// TestGossipWithSlots checks how traffic scales with the slot count. The bitmap
// for 16384 slots takes 2 KB of each message.
func TestGossipWithSlots(t *testing.T) {
	share := 0.5
	row := Row{Nodes: 10, Slots: 16384, MessagesPerSec: 100, MessageBytes: 2568, BytesPerSec: 256800, Times: 1, CPUShare: &share}
	if got := withSlots(row, 65536); got.MessageBytes != 2568+6144 || got.BytesPerSec != 871200 || math.Abs(got.Times-3.39) > 0.01 || got.CPUShare != nil {
		t.Errorf("wrong conversion to 65536 slots: %+v", got)
	}
	if got := withSlots(row, 16384); got.BytesPerSec != row.BytesPerSec || got.Times != 1 {
		t.Errorf("converting to the same slot count changed the traffic: %+v", got)
	}
}

func TestGossipOfProcesses(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const timeout = peer.DetectionMillis * time.Millisecond
	c := redistest.LaunchWith(t, redis.LaunchOptions{Nodes: 4, Args: []string{"--cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)}})
	row, err := measureBus(testkit.Context(t), c, timeout, 2500, nil)
	if err != nil {
		t.Fatal(err)
	}
	if row.Nodes != 4 || row.Links != 12 || row.MessagesPerSec <= 0 || row.BytesPerSec != 2500*row.MessagesPerSec || row.CPUShare == nil || *row.MemoryBytes <= 0 {
		t.Errorf("unexpected row for 4 processes: %+v", row)
	}
	if row.MovedSeconds == nil || row.FailedSeconds == nil || *row.FailedSeconds <= 0 {
		t.Errorf("propagation times: slot move %v, failure %v; want both set", row.MovedSeconds, row.FailedSeconds)
	}
}
