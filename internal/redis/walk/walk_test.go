package walk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/testkit"
)

const (
	heldKeys = 2_000_000
	keyCost  = 2 * time.Microsecond
	near     = 100 * time.Microsecond
	far      = 50 * time.Millisecond
)

// model is a server behind a network, on the clock of synctest.
type model struct {
	redisclient.Client
	roundTrip time.Duration
	transfer  time.Duration // of one key
	opsPerSec float64       // of other clients
	silent    bool          // INFO is empty
	full      bool          // every key matches
	askCost   time.Duration // of a command in a pipeline
	asked     int           // keys of each page; 0: all

	began   time.Time
	worked  time.Duration
	largest int // page
}

func (m *model) Options() redisclient.Options { return redisclient.Options{} }

func (m *model) Do(_ context.Context, args ...any) *redisclient.Reply {
	time.Sleep(m.roundTrip)
	if args[0] == "INFO" && m.silent {
		return redisclient.ReplyOf("")
	}
	if args[0] == "INFO" {
		return redisclient.ReplyOf(fmt.Sprintf("total_commands_processed:%.0f\r\nused_cpu_sys:0\r\nused_cpu_user:%f\r\ndb0:keys=%d\r\n",
			m.opsPerSec*time.Since(m.began).Seconds(), 1+m.worked.Seconds(), heldKeys))
	}
	cursor, _ := strconv.Atoi(args[1].(string))
	count := min(args[3].(int), heldKeys-cursor)
	m.largest = max(m.largest, count)
	m.worked += time.Duration(count) * keyCost
	time.Sleep(time.Duration(count) * (keyCost + m.transfer))
	keys := []any{"match"}
	if m.full {
		keys = slices.Repeat(keys, count)
	}
	return redisclient.ReplyOf([]any{strconv.Itoa((cursor + count) % heldKeys), keys})
}

func (m *model) Send(_ context.Context, batch redisclient.Batch) error {
	cost := time.Duration(len(batch)) * m.askCost
	m.worked += cost
	time.Sleep(m.roundTrip + cost)
	return nil
}

func TestPaceFollowsTheServersTime(t *testing.T) {
	for name, c := range map[string]struct {
		server model
		o      Options
		share  float64 // of the server's time
		page   int
	}{
		"idle":           {model{roundTrip: near, opsPerSec: 100}, Options{}, 0.78, 200},
		"unpaced":        {model{roundTrip: near, opsPerSec: 4000}, Options{Unpaced: true}, 0.93, 1000},
		"idle, gentle":   {model{roundTrip: near}, Options{Gentle: true}, 0.2, 200},
		"no INFO":        {model{roundTrip: near, silent: true}, Options{Gentle: true}, 0.2, 200},
		"busy":           {model{roundTrip: near, opsPerSec: 4000}, Options{}, 0.2, 200},
		"distant":        {model{roundTrip: far, opsPerSec: 4000}, Options{}, 8.0 / (50 + 8), 4000},
		"very distant":   {model{roundTrip: 3 * far}, Options{}, 8.0 / (150 + 8), 4000},
		"narrow network": {model{roundTrip: far, transfer: 10 * keyCost, opsPerSec: 4000}, Options{}, 8.0 / (50 + 80 + 8), 4000},
		"many nodes":     {model{roundTrip: far}, Options{Nodes: 64}, 1.0 / (50 + 1), 512},
		"throttled":      {model{roundTrip: near, opsPerSec: 4000}, Options{Throttle: redisclient.NewThrottle(10)}, 0.02, 1000},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &c.server
			m.began = time.Now()
			err := New(m, c.o).Scan(t.Context(), Query{Match: "m*"}, func([]string) error { return nil })
			share := m.worked.Seconds() / time.Since(m.began).Seconds()
			if err != nil || math.Abs(share/c.share-1) > 0.1 || m.largest != c.page {
				t.Errorf("%s: share %.3f with pages of %d (%v), want %.3f and %d", name, share, m.largest, err, c.share, c.page)
			}
		})
	}
}

func TestLimitAndProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var progress Progress
		share := 0.0
		err := New(&model{roundTrip: near}, Options{Progress: &progress}).Scan(t.Context(), Query{Match: "m*", Limit: heldKeys / 4}, func([]string) error {
			share = progress.Share()
			return nil
		})
		if !errors.Is(err, ErrLimit) || math.Abs(share-0.25) > 0.001 {
			t.Errorf("ended at a share of %v with %v", share, err)
		}
	})
}

func TestAWalkStaysOnADemotedPrimary(t *testing.T) {
	testkit.Long(t)
	options := []string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}
	var replica redisclient.Options
	replica.Addr = peer.Start(t, options...)
	cluster := peer.DialCluster(t, peer.Start(t, options...), replica.Addr)
	cluster.Form("0-16383")
	cluster[0].Text("SET", "key", "value")
	cluster.Replicate(1, 0)
	for _, stays := range []bool{false, true} {
		w := New(redisclient.New(replica), Options{Stays: stays})
		var batch redisclient.Batch
		size := batch.Add("MEMORY", "USAGE", "key")
		if err := errors.Join(w.Send(t.Context(), batch), w.Close()); err != nil || (size.Err() == nil) != stays {
			t.Errorf("Stays is %v: %v, with the reply %v", stays, err, size.Err())
		}
	}
}

// A page costs the server more than its SCAN: each key is asked about.
func TestPagesBlockANearServerBriefly(t *testing.T) {
	for name, c := range map[string]struct {
		server model
		page   int // in the end
	}{
		"strings":           {model{roundTrip: near / 2, askCost: 2500 * time.Nanosecond}, 160},
		"hashes":            {model{roundTrip: near / 2, askCost: 10 * time.Microsecond}, 40},
		"long hashes":       {model{roundTrip: near / 2, askCost: time.Millisecond}, leastPageKeys},
		"a big key in each": {model{roundTrip: near / 2, askCost: time.Millisecond, asked: 1}, 200},
		"another zone":      {model{roundTrip: time.Millisecond, askCost: 2500 * time.Nanosecond}, 1000},
		"far":               {model{roundTrip: far, askCost: 100 * time.Microsecond}, 4000},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &c.server
			m.began = time.Now()
			m.full = true
			w, last := New(m, Options{}), 0
			err := w.Scan(t.Context(), Query{Limit: 30 * int64(max(c.page, 200))}, func(keys []string) error {
				last = len(keys)
				return w.Send(t.Context(), make(redisclient.Batch, cmp.Or(m.asked, last)))
			})
			if !errors.Is(err, ErrLimit) || math.Abs(float64(last)/float64(c.page)-1) > 0.05 {
				t.Errorf("%s: pages of %d keys (%v), want %d", name, last, err, c.page)
			}
		})
	}
}
