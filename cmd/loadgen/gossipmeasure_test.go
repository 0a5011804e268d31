package main

import (
	"context"
	"math"
	"testing"
	"time"

	"slotbench/results/report"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// quietly is a stepPrinter that shows nothing.
func quietly(string, float64) {}

// TestSimulatedGossip compares the simulated results with what the protocol
// requires. In a cluster of ten nodes, a message has 2256 bytes and some
// extensions. It has 104 more bytes for each other node that it describes, at
// most three. Every pair of nodes exchanges pings at least once in half a node
// timeout.
func TestSimulatedGossip(t *testing.T) {
	row, err := simulateGossip(context.Background(), 10, 2*time.Second, quietly)
	if err != nil {
		t.Fatal(err)
	}
	if row.Links != 90 || row.MessageBytes < 2256+104 || row.MessageBytes > 2256+3*104+200 || row.Claimed != 100 {
		t.Errorf("%+v", row)
	}
	if want := row.MessagesPerSec * row.MessageBytes; math.Abs(row.BytesPerSec-want) > 1 || row.MessagesPerSec < 20 || row.MessagesPerSec > 2*180 {
		t.Errorf("%g messages and %g bytes a second", row.MessagesPerSec, row.BytesPerSec)
	}
	if row.JoinedSeconds == nil || row.FailedSeconds == nil || *row.FailedSeconds < 2 || *row.FailedSeconds > 8 {
		t.Errorf("news spread in %v and %v", row.JoinedSeconds, row.FailedSeconds)
	}
	interrupted, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := simulateGossip(interrupted, 100, 15*time.Second, quietly); err == nil {
		t.Error("an interruption returned no error")
	}
}

// TestGossipWithSlots uses messages in which the 16384 slots take 2 KB.
func TestGossipWithSlots(t *testing.T) {
	share := 0.5
	row := report.GossipRow{Nodes: 10, Slots: 16384, MessagesPerSec: 100, MessageBytes: 2568, BytesPerSec: 256800, Times: 1, CPUShare: &share}
	if got := gossipWithSlots(row, 65536); got.MessageBytes != 2568+6144 || got.BytesPerSec != 871200 || math.Abs(got.Times-3.39) > 0.01 || got.CPUShare != nil {
		t.Errorf("%+v", got)
	}
	if got := gossipWithSlots(row, 16384); got.BytesPerSec != row.BytesPerSec || got.Times != 1 {
		t.Errorf("%+v", got)
	}
}

func TestGossipOfProcesses(t *testing.T) {
	t.Parallel()
	const timeout = time.Second
	c := redistest.LaunchWith(t, redis.LaunchOptions{Nodes: 4, Args: []string{"--cluster-node-timeout", "1000"}})
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	row, err := measureGossip(ctx, c, timeout, 2500, quietly)
	if err != nil {
		t.Fatal(err)
	}
	if row.Nodes != 4 || row.Links != 12 || row.MessagesPerSec <= 0 || row.BytesPerSec != 2500*row.MessagesPerSec || row.CPUShare == nil || *row.MemoryBytes <= 0 {
		t.Errorf("%+v", row)
	}
	if row.MovedSeconds == nil || row.FailedSeconds == nil || *row.FailedSeconds <= 0 {
		t.Errorf("news spread in %v and %v", row.MovedSeconds, row.FailedSeconds)
	}
}
