package ranges

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// epochPlane is the control plane of both ends of a migration.
type epochPlane struct {
	Cluster
	granted uint64   // the lowest epoch that Grant allows
	claimed []uint64 // the lowest epoch of each TakeSlots
}

func (*epochPlane) AwaitSlots([]slot.Slot)    {}
func (*epochPlane) EmptySlots([]slot.Slot)    {}
func (*epochPlane) BumpEpoch() (uint64, bool) { return 1, false }

func (p *epochPlane) Grant(string, []slot.Slot) (uint64, error) { return p.granted, nil }

func (p *epochPlane) TakeSlots(_ string, _ []slot.Slot, least uint64, _ int64) (uint64, error) {
	p.claimed = append(p.claimed, least)
	return least, nil
}

// Under a lower epoch than that of the grant, the source could win the slots back, and
// the target's writes would be lost.
func TestTargetClaimsUnderTheEpochOfTheGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plane := &epochPlane{granted: 42}
		st := store.NewArena(slot.MinCount, 1)
		m := New(Config{Store: st, Cluster: plane, Log: slog.New(slog.DiscardHandler),
			Record: func(bool) {}, WaitingLimit: func() int64 { return 0 }})
		m.dispatcher = command.NewDispatcher(command.Config{Store: st})
		defer m.Close()
		order := command.SlotOrder{Ranges: []slot.Range{{First: 1, Last: 1}}}

		from := &copying{source: newSource(m, order)}
		from.source.bulk = true
		from.source.out.add(slices.Concat(syncCommand("ACK"), syncCommand("SNAPSHOT-EOF"), syncCommand("PAUSED")))
		from.source.grant()
		from.drain()

		to := m.Accept(order, &command.Client{Push: func([]byte) {}, Resume: func() {}})
		to.Take(copy(to.Room(), from.sent))
		synctest.Wait()
		if want := []uint64{plane.granted}; !slices.Equal(plane.claimed, want) {
			t.Errorf("the target claims the slots under epochs from %v, want %v; it reports %q", plane.claimed, want, m.All()[0].Message)
		}
	})
}
