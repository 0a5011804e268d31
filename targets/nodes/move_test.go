package nodes

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// TestSetSlotsStopsAfterTheFirstRefusal uses a node that refuses the first slot
// because its replicas do not answer. The other slots must not be sent.
func TestSetSlotsStopsAfterTheFirstRefusal(t *testing.T) {
	var asked atomic.Int32
	c := scripted.Start(t, 1, func(_ int, words []string) []byte {
		if words[0] != "CLUSTER" {
			return scripted.Unknown(words)
		}
		if asked.Add(1) == 2 {
			return scripted.OK()
		}
		return resp.AppendError(nil, "NOREPLICAS Not enough good replicas to write.")
	})
	n := New(Options{Cluster: true}, c.Nodes)
	defer n.Close()
	moves := []targets.Move{{Slot: 1}, {Slot: 2}, {Slot: 3}}
	for i, want := range []struct{ failed, asked int }{{0, 1}, {1, 4}} {
		failed, err := n.all()[0].setSlots(context.Background(), moves, "STABLE")
		if failed != want.failed || int(asked.Load()) != want.asked || err == nil || !strings.Contains(err.Error(), noReplicas) {
			t.Errorf("call %d: slot %d failed (%v) after %d commands, want %+v", i, failed, err, asked.Load(), want)
		}
	}
}

// farSource is a node on a simulated clock. It answers single commands with its INFO.
type farSource struct {
	redisclient.Client
	info            string
	roundTrip, work time.Duration // work is that of a pipeline
}

func (f *farSource) Do(context.Context, ...any) *redisclient.Reply {
	time.Sleep(f.roundTrip)
	return redisclient.ReplyOf(f.info)
}

func (f *farSource) Send(context.Context, redisclient.Batch) error {
	time.Sleep(f.roundTrip + f.work)
	return nil
}

func TestBlockedIsTheLongestMigrateWithoutTheNetwork(t *testing.T) {
	const ms = time.Millisecond
	for info, want := range map[string]time.Duration{"redis_version:7.0.0": 30 * ms, "slotbench_version:1.0.0": 0} {
		synctest.Test(t, func(t *testing.T) {
			source := &farSource{info: info, roundTrip: 5 * ms}
			m := new(Nodes).plainMover([]node{{client: source}}, targets.Migration{})
			m.sources = map[int]sourceTraits{0: m.nodes[0].sourceTraits(t.Context())}
			m.beginBatching(t.Context(), 0)
			for _, work := range []time.Duration{10 * ms, 30 * ms, 20 * ms} {
				source.work = work
				if _, err := m.sendTimed(t.Context(), 0, 0, [][]any{{"MIGRATE"}}, keyWork); err != nil {
					t.Fatal(err)
				}
			}
			m.record(&group{moves: []targets.Move{{}}, slots: []*movingSlot{{}}})
			if got := m.moved[0].Blocked; got != want {
				t.Errorf("%s: the source was blocked for %v, want %v", info, got, want)
			}
		})
	}
}

// The nodes have worked for a whole streak. A benchmark, which has no share, never rests.
func TestPacedBatchTakesItsBreak(t *testing.T) {
	for share, want := range map[float64]time.Duration{0: 0, 0.5: streakBreak} {
		synctest.Test(t, func(t *testing.T) {
			began, paced := time.Now(), errors.New("the batch is about to be sent")
			how := targets.Migration{Share: share, Pace: func(context.Context, int64) error { return paced }}
			m := new(Nodes).plainMover([]node{{client: &farSource{}}}, how)
			m.intakes[0] = &intake{}
			m.beginBatching(t.Context(), 0)
			ctx := WithMeter(t.Context(), &Meter{busy: longestStreak})
			err := m.sendBatch(ctx, &movingSlot{listed: []string{"k"}, sizes: []int64{1}}, 0)
			if got := time.Since(began); !errors.Is(err, paced) || got != want {
				t.Errorf("with the share %g, the batch waited for %v (%v), want %v", share, got, err, want)
			}
		})
	}
}

// deletingSource reports that a migration has succeeded, once it has deleted the keys.
type deletingSource struct {
	redisclient.Client
	deleting time.Duration
}

func (d deletingSource) Do(context.Context, ...any) *redisclient.Reply {
	time.Sleep(d.deleting)
	return redisclient.ReplyOf([]any{[]any{"name", "task", "state", "success"}})
}

func TestValkeysDeletionIsNoPartOfItsMigration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const deleting = 200 * time.Millisecond
		n := &Nodes{nodes: []node{{client: deletingSource{deleting: deleting}}, {}}}
		progress, err := valkeyMover{n}.Progress(t.Context(), Batch{To: 1}, "task")
		if err != nil || !progress.Moved || progress.Late != deleting {
			t.Errorf("got %+v, %v; want a move that had ended %v earlier", progress, err, deleting)
		}
	})
}
