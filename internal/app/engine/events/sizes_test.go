package events

import (
	"testing"
	"time"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Ten keys of slot 1 have moved a quarter into the load. Slot 2 has stayed.
func TestMovedBytes(t *testing.T) {
	began := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		measured  []targets.SlotSize
		bytes     int64
		estimated bool
	}{
		"unchanged":         {[]targets.SlotSize{{Keys: 10, Bytes: 777}, {Keys: 10, Bytes: 777}}, 777, false},
		"interrupted":       {[]targets.SlotSize{{Keys: 10, Bytes: 777}}, 777, false},
		"sampled":           {[]targets.SlotSize{{Keys: 10, Bytes: 777, Sampled: true}}, 777, true},
		"values grow":       {[]targets.SlotSize{{Keys: 10, Bytes: 1000}, {Keys: 10, Bytes: 5000}}, 2000, true},
		"without a preload": {[]targets.SlotSize{{}, {Keys: 40, Bytes: 4000}}, 1000, true},
		"expired since":     {[]targets.SlotSize{{Keys: 20, Bytes: 2000}, {}}, 1000, true},
		"not measurable":    {[]targets.SlotSize{{Bytes: -1}, {Keys: 10, Bytes: 777}}, -1, true},
		"never seen":        {[]targets.SlotSize{{}, {}}, -1, true},
	} {
		var measured []slotSizes
		for i, size := range c.measured {
			at := began.Add(time.Duration(i) * time.Minute)
			measured = append(measured, slotSizes{at: at, sizes: map[slot.Slot]targets.SlotSize{1: size, 2: {Keys: 1, Bytes: 1e6}}})
		}
		bytes, estimated := movedBytes(measured, []targets.Moved{{Move: targets.Move{Slot: 1}}}, 10, began.Add(15*time.Second))
		if bytes != c.bytes || estimated != c.estimated {
			t.Errorf("%s: got %d, %t; want %d, %t", name, bytes, estimated, c.bytes, c.estimated)
		}
	}
}

func TestSlotsAreExaminedAgainIfAKeyMayHaveGrown(t *testing.T) {
	before := slotSizes{sizes: map[slot.Slot]targets.SlotSize{1: {Keys: 1, LargestBytes: 100}}, memory: nodesMemory{usedBytes: 1e9, evicted: 5}}
	for name, c := range map[string]struct {
		now      serverinfo.Stats
		examined bool
	}{
		"unchanged":      {serverinfo.Stats{UsedBytes: 1e9, Evicted: 5}, false},
		"memory grew":    {serverinfo.Stats{UsedBytes: 2e9, Evicted: 5}, true},
		"a cache evicts": {serverinfo.Stats{UsedBytes: 1e9, Evicted: 6}, true},
	} {
		line := Timeline{measured: []slotSizes{before}}
		if got := line.sizesForMover([]serverinfo.Stats{c.now})[1]; (got.LargestBytes >= nodes.BigKeyBytes) != c.examined {
			t.Errorf("%s: the mover is told %+v", name, got)
		}
	}
}
