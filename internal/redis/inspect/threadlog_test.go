package inspect

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
)

// threadedServer answers a reading as Dragonfly 1.40.1 does, on a simulated clock.
type threadedServer struct {
	redisclient.Client
	trip  time.Duration
	scale int64 // of the times that it reports
	infos int64
	log   []any // newest first
}

// logScript adds a recorded entry, of a script that took 300 ms.
func (s *threadedServer) logScript(id int64) {
	args := []any{"EVAL", "53131d0d4e6851d6b242e03614ed8d7d024ba34b", "num_cmds: 0", "slow_cmds: 0", "tx_mode: 1", "tx_shards: 0",
		"is_write: 1", "lock_tags: 0", "1", "job:7", "secret"}
	s.log = slices.Insert(s.log, 0, any([]any{id, time.Now().Unix(), 300_000 * s.scale, args, "127.0.0.1:42326", "4"}))
}

func (s *threadedServer) Do(ctx context.Context, args ...any) *redisclient.Reply {
	var batch redisclient.Batch
	batch.Add(args...)
	_ = s.Send(ctx, batch)
	return batch[0]
}

func (s *threadedServer) Send(_ context.Context, batch redisclient.Batch) error {
	time.Sleep(s.trip)
	for _, reply := range batch {
		var value any
		switch args := reply.Args(); {
		case args[0] == "INFO":
			value = fmt.Sprintf("# Server\ndragonfly_version:df-v1.40.1\n# Commandstats\ncmdstat_info:calls=%d,usec=%d\n", s.infos, 100*s.infos*s.scale)
			s.infos++
			time.Sleep(120 * time.Microsecond)
		case args[0] == "SLOWLOG":
			value = s.log[:min(len(s.log), args[2].(int))]
		case args[0] == "TIME" && len(batch) > 1:
			value = []any{int64(0), int64(0)}
		case args[0] == "TIME":
			value = []any{time.Now().Unix(), int64(0)}
		}
		*reply = *redisclient.ReplyOf(value)
	}
	return nil
}

func TestTimesAreCorrectedByTheMeasuredScale(t *testing.T) {
	for _, c := range []struct {
		trip        time.Duration
		scale, want int64
	}{{0, 1, 1}, {200 * time.Microsecond, 1, 1}, {time.Millisecond, 2, 2}, {0, 4, 4}, {40 * time.Millisecond, 1, 0}} {
		synctest.Test(t, func(t *testing.T) {
			s := &threadedServer{trip: c.trip, scale: c.scale}
			s.logScript(3)
			a, _, err := NewActivityReader(s).Read(t.Context())
			want := LogEntry{ID: 3, Second: a.ServerTime.Unix(), Amount: 300_000, Command: "EVAL", Key: "job:7", Script: "53131d0d",
				ClientAddr: "127.0.0.1:42326", ClientName: "4", LocksAll: true}
			if got := a.Entries[SourceSlowLog]; err != nil || a.TimeScale != c.want || !slices.Equal(got, []LogEntry{want}) {
				t.Errorf("%+v: scale %d, entries %+v, error %v", c, a.TimeScale, got, err)
			}
			if info := a.Info.Subfields("cmdstat_info"); info.Int("usec") != 100*info.Int("calls") {
				t.Errorf("%+v: statistics %v, want 100 µs a call", c, info)
			}
		})
	}
}

func TestLogOfThreadsHasEachEntryOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &threadedServer{scale: 2}
		reader := NewActivityReader(s)
		var crowd []int64
		for i := range int64(300) {
			crowd = append(crowd, 1000-i)
		}
		for _, ids := range [][]int64{{2, 6, 10}, {0}, nil, {3, 14, 4}, crowd, nil, {1}} {
			for _, id := range ids {
				s.logScript(id)
			}
			a, _, err := reader.Read(t.Context())
			if got := lists.Map(a.Entries[SourceSlowLog], func(e LogEntry) int64 { return e.ID }); err != nil || !slices.Equal(got, ids) {
				t.Errorf("new entries %v, want %v; error %v", got, ids, err)
			}
			time.Sleep(400 * time.Millisecond)
		}
	})
}
