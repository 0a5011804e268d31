package writers

import (
	"context"
	"errors"
	"fmt"

	"slotbench/internal/redis/discreet"
)

// handover is the watch on a primary from the order of a failover until it is a replica.
type handover struct {
	*tracking
	seen chan error // gets the result of findWrites when the tracking has ended
}

// BeginHandover watches the present primary itself, whose replica is about to get no more of
// its writes. Call it before each order of a failover. An error forbids that order.
func (g *Guard) BeginHandover(ctx context.Context) error {
	if g.isBlind() || g.handover != nil {
		return nil
	}
	t, err := g.track(ctx, false)
	if err != nil {
		if g.o.AllowUnknown {
			return nil
		}
		return fmt.Errorf("loadgen cannot watch the primary (%w); --overwrite accepts that risk", err)
	}
	h := &handover{tracking: t, seen: make(chan error, 1)}
	g.handover = h
	// The Sentinels close the connection when they make the server a replica. Its counters must
	// be read then, before they include the commands of the new primary.
	go func() {
		<-t.ended
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), replyLimit)
		defer cancel()
		h.seen <- g.o.findWrites(ctx, t)
	}()
	return nil
}

// EndHandover ends that watch, given the address of the present primary. It returns an error
// if other clients have written to a server that is the primary no more.
func (g *Guard) EndHandover(ctx context.Context, primary string) error {
	h := g.handover
	if h == nil {
		return nil
	}
	_ = h.catchUp(ctx) // the connection has usually ended
	seen := g.closeHandover()
	changes, key := h.changed()
	switch {
	case h.primary == primary:
		return nil
	case errors.Is(seen, ErrFound):
		return fmt.Errorf("%s discards what it gets after the promotion, and there %w", h.primary, seen)
	case seen != nil && changes > 0 && !g.o.AllowUnknown:
		return fmt.Errorf("%s discards what it gets after the promotion, and there %s has changed (%w)", h.primary, discreet.Key(key, g.o.KeyNames), seen)
	}
	return nil
}

func (g *Guard) closeHandover() error {
	h := g.handover
	g.handover = nil
	h.close()
	return <-h.seen
}
