package targetstate

import (
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestReplicasAreComparedWithTheirPrimaries(t *testing.T) {
	before := []serverinfo.Stats{{Addr: "127.0.0.1:1", FullSyncs: 3}, {Addr: "127.0.0.1:2", FullSyncs: -1}}
	primaries := []serverinfo.Stats{{Addr: "127.0.0.1:1", StreamOffset: 1000, FullSyncs: 5}, {Addr: "127.0.0.1:2", StreamOffset: 500, FullSyncs: 2}}
	copies := []serverinfo.Stats{
		{Replica: true, PrimaryAddr: "localhost:1", StreamOffset: 990},
		{Replica: true, PrimaryAddr: "127.0.0.1:2", StreamOffset: 300},
		{Replica: true, PrimaryAddr: "127.0.0.1:3", StreamOffset: 0},   // its primary is not in the list
		{Replica: false, PrimaryAddr: "127.0.0.1:1", StreamOffset: 10}, // it was promoted
		{Replica: true, PrimaryAddr: "127.0.0.1:1", StreamOffset: -1},  // it does not report its offset
	}
	point, known := replicationPoint(before, primaries, copies)
	if !known || point.Replicas != 2 || point.BehindBytes != 200 || point.FullSyncs != 2 {
		t.Errorf("%+v, %t; want 2 replicas, 200 bytes behind, 2 full syncs", point, known)
	}
	if _, known := replicationPoint(before, primaries, copies[2:]); known {
		t.Error("replicas of unknown primaries were compared")
	}
}
