package nodes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// A kilobyte takes the server 10 µs, and a round trip up to twice its least time.
func TestJitterShrinksNoBatch(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		distance    time.Duration
		counts      bool
		least, most time.Duration // that a batch blocks
	}{
		{ms / 20, true, 400 * time.Microsecond, 800 * time.Microsecond},
		{3 * ms / 2, true, 400 * time.Microsecond, 800 * time.Microsecond},
		{2 * ms, true, 3 * ms / 2, 9 * ms / 4},
		{30 * ms, true, 3 * ms / 2, 9 * ms / 4},
		{30 * ms, false, 9 * ms / 10, 9 * ms / 4},
	} {
		b := newBatching(ms/2, c.distance)
		random := rand.New(rand.NewPCG(1, 1))
		total := time.Hour // of earlier migrations
		for i := range 100 {
			blocks := time.Duration(b.work) * 10
			if blocks > c.most || (i > 30 && blocks < c.least) {
				t.Fatalf("%+v: batch %d blocks for %v", c, i, blocks)
			}
			total += blocks
			stats := ""
			if c.counts {
				stats = fmt.Sprintf("cmdstat_migrate:calls=%d,usec=%d\r\n", 500+i, total.Microseconds())
			}
			seen := blocks + c.distance + time.Duration(random.Int64N(int64(c.distance)))
			if took, known := b.clock.lastMigrate(stats, seen); known {
				b.learnWork(b.work, took)
			}
		}
	}
}

// At 30 ms, two seconds are 66 round trips, and redis-cli takes over 100 with batches of 100 keys.
func TestRoundTripsOfADistantSlot(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const keys, bytes, distance = 5000, 5000 * 170, 2 * time.Millisecond
	n, conns := realCluster(t, peer.Redis7, "0-5000", "5001-16383")
	conns[0].Text("EVAL", "for i = 1, ARGV[1] do redis.call('SET', '{b}' .. i, ARGV[2]) end return 'OK'", "1", "b", fmt.Sprint(keys), strings.Repeat("v", 100))
	open, trips := false, int64(0)
	for i := range n.nodes {
		n.nodes[i].client = tapped{n.nodes[i].client, func(commands ...[]any) {
			if len(commands) == 0 {
				return
			}
			time.Sleep(distance)
			byClock := commands[0][0] == "MEMORY" || (len(commands) == 1 && shortCommand(commands[0]) == "INFO")
			if open && !byClock {
				trips++
			}
		}}
	}
	how := targets.Migration{
		MaxBlock: 500 * time.Microsecond, Share: 0.5, Sizes: func(slot.Slot) int64 { return bytes },
		Begin: func(targets.Move) { open = true },
		End:   func(targets.Moved) { open = false },
	}
	moved, err := n.Migrate(testkit.Context(t), []targets.Move{{Slot: 3300, To: 1}}, how)
	if err != nil || moved[0].Keys != keys {
		t.Fatal(moved, err)
	}
	if fewest, most := OpenTrips(keys, bytes, 0, distance); trips < fewest || trips > min(most, 52) {
		t.Errorf("the slot was open for %d round trips; the estimate is %d to %d", trips, fewest, most)
	}
	how.Batch = 70
	moved, err = n.Migrate(testkit.Context(t), []targets.Move{{Slot: 3300, From: 1}}, how)
	if err != nil || moved[0].Batch != how.Batch {
		t.Errorf("with a chosen batch: %+v, %v", moved, err)
	}
}

func TestRoundTripsIncludeTheChecksBetweenGroups(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, _ := realCluster(t, peer.Redis7, "0-5000", "5001-16383")
	var meter *Meter
	var opened, handedOver []int // the meter's round trips at those moments
	how := targets.Migration{
		Admit: func(ctx context.Context, _ []targets.Move) error {
			meter = meterOf(ctx)
			meter.fastest = time.Nanosecond // so the time on the network is their number
			return nil
		},
		Begin: func(targets.Move) { opened = append(opened, meter.waits) },
		End:   func(targets.Moved) { handedOver = append(handedOver, meter.waits) },
	}
	moved, err := n.Migrate(testkit.Context(t), []targets.Move{{Slot: 3300, To: 1}, {Slot: 6000, From: 1}}, how)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := moved[0].RoundTrips+moved[1].RoundTrips, handedOver[1]-opened[0]; int(got) != want {
		t.Errorf("the two groups have %d round trips, want all %d from the first opening to the last handover", got, want)
	}
}

func TestDistantDestinationIsReadDuringABatch(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-16383")
	conns[0].Text("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru")
	for distance, want := range map[time.Duration]bool{0: false, 30 * time.Millisecond: true} {
		in := intake{all: n, roomy: true, sending: 1000}
		in.lookMeanwhile(t.Context(), distance)()
		if in.limited() != want || in.sending != 1000 {
			t.Errorf("%v away: the limit is known: %t, and %d bytes are under way", distance, in.limited(), in.sending)
		}
	}
}

func TestSlotsShareTheRoundTripsForBigKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Any, "0-16383")
	var slots []slot.Slot
	for i := range sizedAtOnce {
		conns[0].Text("SET", fmt.Sprint(i), "small")
		slots = append(slots, slot.Of(fmt.Append(nil, i)))
	}
	conns[0].Text("SETRANGE", "5", fmt.Sprint(BigKeyBytes), "big")
	trips := 0
	n.nodes[0].client = tapped{n.nodes[0].client, func(commands ...[]any) { trips += min(1, len(commands)) }}
	large, err := n.node(0).largeKeysIn(testkit.Context(t), slots)
	if err != nil || len(large) != 1 || large[0].Slot != slots[5] || trips != 2 {
		t.Errorf("found %v in %d round trips: %v", large, trips, err)
	}
}
