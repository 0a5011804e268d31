package foreignmoves

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/lists"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// Dragonfly's slot map shows a migration only when its manager has closed it, which may be long
// after the handover. Until then both nodes list it, but without times, so it is timed by the readings:
//
//	not listed │ CONNECTING, SYNC │ FINISHED │ not listed, new owner
//	           ▲ it begins        ▲ it ends

// migrationLister is a cluster whose nodes list their pushed migrations.
type migrationLister interface {
	Migrations(ctx context.Context, node int) ([]inspect.Migration, error)
}

// listing holds what the primaries list of the pushed migrations of others.
type listing struct {
	at       time.Time // zero: they were not asked
	copying  []nodes.Transit
	finished bool         // one has handed its slots over, and is not closed
	unclosed []slot.Range // the slots of these
	err      error        // some nodes did not tell
}

func (l listing) isEmpty() bool { return len(l.copying) == 0 && !l.finished }

// isRefused reports whether asking again would only add to the nodes' count of errors.
func (l listing) isRefused() bool {
	text, isReply := redisclient.ErrorReply(l.err)
	return isReply && (redisclient.HasCode(l.err, "NOPERM") || product.MeansNoCommand(text))
}

// list asks all primaries.
func list(ctx context.Context, cluster migrationLister, primaries []slot.Node, own ownSlots) listing {
	all, err := fanout.Map(ctx, primaries, readTimeout, func(ctx context.Context, i int, node slot.Node) ([]inspect.Migration, error) {
		if node.Away {
			return nil, nil
		}
		return cluster.Migrations(ctx, i)
	})
	l := listing{at: time.Now(), err: fanout.First(err)}
	for i, listed := range all {
		for _, m := range listed {
			l.add(m, primaries[i].ID, own)
		}
	}
	return l
}

// add takes a migration that the node with an id lists, unless it may be the run's own.
func (l *listing) add(m inspect.Migration, id string, own ownSlots) {
	t := nodes.Transit{Slots: m.Ranges, From: id, To: m.Peer}
	if m.Incoming {
		t.From, t.To = t.To, t.From
	}
	foreign := hasSlot(nodes.LoggedMigration{Transit: t}, func(s slot.Slot) bool { return !own.has(s) })
	switch {
	case !foreign && (!m.NoRanges || own.hasAny()), m.State == "FATAL":
	case m.State == inspect.Finished:
		l.finished = true
		l.unclosed = append(l.unclosed, m.Ranges...)
	case !slices.ContainsFunc(l.copying, func(o nodes.Transit) bool { return o.From == t.From && o.To == t.To }):
		l.copying = append(l.copying, t)
	}
}

// takeListing notes a listing for the next reading.
func (h *history) takeListing(l listing) {
	h.listedBefore = h.listed
	h.listed = l
}

// isPushing reports whether the listing is a sign of a migration. One that had finished before
// the measurement is none.
func (h *history) isPushing() bool {
	isNew := !h.listedBefore.at.IsZero() && !h.listedBefore.finished
	return len(h.listed.copying) > 0 || (h.listed.finished && (isNew || h.current != nil))
}

// beginPushed notes at the first sign of a migration whether the listings have shown its start.
func (m *Migration) beginPushed(before listing) {
	m.pushed = true
	m.underWay = m.underWay || !before.isEmpty()
	if before.err != nil {
		m.logError = before.err.Error()
	}
}

// followPushed notes the first reading at which no keys are copied any more.
func (m *Migration) followPushed(now time.Time, before, l listing, moved bool) {
	if !l.isEmpty() {
		m.lastListed = now
	}
	unlisted := moved && before.isEmpty() && now.Sub(m.lastListed) > viewLag // a further step, between two listings
	switch {
	case len(l.copying) > 0:
		m.copied = nodes.Moment{}
	case unlisted, l.finished && before.isEmpty(), m.copied.Latest.IsZero() && (l.err == nil || l.finished):
		m.copied = nodes.Moment{Earliest: lists.Latest(before.at, m.quietUntil), Latest: now}
	}
}

// timeByListings corrects the end of a pushed migration, which may still be copying at the last view.
func (m *Migration) timeByListings(copying bool, lastView time.Time) {
	switch {
	case copying:
		m.unfinished = true
		m.ended = lastView
	case !m.copied.Latest.IsZero():
		m.unfinished = false
		m.ended = earlier(m.ended, m.copied.Latest)
		m.resolution = max(m.resolution, m.copied.Latest.Sub(m.copied.Earliest))
		m.released = earlier(m.released, m.ended.Add(busyInterval))
	}
}
