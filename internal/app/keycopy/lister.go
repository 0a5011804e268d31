package keycopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
)

// pageKeys is the number of names in a page that does not come from SCAN.
const pageKeys = 1000

// page holds names for a fetcher.
type page struct {
	names   [][]byte
	stretch int             // by which requests are larger to hide the network; 0: none
	busy    bool            // other clients keep the server busy
	fetched chan<- struct{} // if not nil, it is told when the values have been read
}

// lister lists the names of one node's keys, and hands them to fetchers at the pace of a walk.
// The walk uses the link, which never reconnects: a cursor holds on no other process.
type lister struct {
	*link
	walker   *walk.Walker
	throttle *throttle

	pages    chan<- page
	fetched  chan struct{}
	fetching int // pages whose end has not been taken from fetched
}

// readNode reads the values of keys on one node. The function list calls each with their
// names, which each may keep.
func (r running) readNode(ctx context.Context, c *copying, from *route, addr string, list func(l *lister, each func([][]byte) error) error) error {
	readers, ctx := errgroup.WithContext(ctx)
	pages := make(chan page)
	for range linksPerNode {
		readers.Go(func() error { return c.fetch(ctx, from, addr, pages) })
	}
	readers.Go(func() error {
		defer close(pages)
		conn, err := dial(ctx, from.access, addr)
		if err != nil {
			return err
		}
		defer conn.Close()
		conn.rooms = from.rooms
		l := &lister{link: conn, throttle: c.throttle, pages: pages, fetched: make(chan struct{}, linksPerNode)}
		l.walker = walk.New(redisclient.Over(l.askForWalk), walk.Options{
			Nodes:   len(from.nodes()),
			Unpaced: !c.Paced || c.changed != nil, // as in awaitTurn
			Quiet:   func() { l.awaitFetchers(0) },
		})
		return list(l, l.hand)
	})
	return readers.Wait()
}

// askForWalk sends the two commands of a walk's scan: INFO and SCAN.
func (l *lister) askForWalk(_ context.Context, args ...any) (any, error) {
	reply, err := l.Ask(lists.Map(args, func(arg any) string { return fmt.Sprint(arg) })...)
	switch {
	case err != nil:
		return nil, err
	case args[0] == "INFO": // a refusal has no fields
		return string(reply.Text), nil
	case reply.IsError():
		return nil, serverError(reply.Text)
	}
	names, err := namesOf(reply)
	if err != nil || len(names) == 0 {
		return nil, errors.New("the reply has no cursor")
	}
	return []any{string(names[0]), lists.Map(names[1:], func(name []byte) any { return string(name) })}, nil
}

// hand gives names to a fetcher. On a busy server it waits for their values, so that the walk
// rests for that time too.
func (l *lister) hand(names [][]byte) error {
	return l.walker.Beside(l.ctx, func() error {
		l.awaitFetchers(linksPerNode - 1)
		select {
		case l.pages <- page{names: names, stretch: l.walker.Distance(), busy: l.walker.Busy(), fetched: l.fetched}:
			l.fetching++
		case <-l.ctx.Done():
		}
		if l.walker.Busy() {
			l.awaitFetchers(0)
		}
		return context.Cause(l.ctx)
	})
}

// awaitFetchers waits until at most the given number of pages are being read.
func (l *lister) awaitFetchers(most int) {
	for ; l.fetching > most; l.fetching-- {
		select {
		case <-l.fetched:
		case <-l.ctx.Done():
			return
		}
	}
}

// scan lists the names of all keys on a server.
func (l *lister) scan(each func([][]byte) error) error {
	most := func(last []string) int {
		fitting := walk.PageKeys(l.replyBytes(), last) // the fetchers need the rest of the room
		if l.throttle.needed() {
			return min(fitting, throttledKeys)
		}
		return fitting
	}
	return l.withAddr(l.walker.Scan(l.ctx, walk.Query{MostKeys: most}, func(keys []string) error {
		return each(lists.Map(keys, func(key string) []byte { return []byte(key) }))
	}))
}

// namesOf returns copies of the bulk strings in a reply. For SCAN, the first is
// the cursor.
func namesOf(reply resp.Reply) ([][]byte, error) {
	var names [][]byte
	parts := resp.ElementsOf(bytes.Clone(reply.Raw))
	for part, ok := parts.Next(); ok; part, ok = parts.Next() {
		if part.Kind == resp.Bulk {
			names = append(names, part.Text)
		}
	}
	if len(names) == 0 && reply.Len > 0 {
		return nil, errors.New("the reply contains no bulk strings")
	}
	return names, nil
}

// scanSlots does the same as listSlots, for servers that can only list all of
// their keys.
func (l *lister) scanSlots(slots []slot.Slot, each func([][]byte) error) error {
	wanted := [slot.DefaultCount]bool{}
	for _, s := range slots {
		wanted[s] = true
	}
	return l.scan(func(names [][]byte) error {
		names = slices.DeleteFunc(names, func(name []byte) bool { return !wanted[slot.Of(name)] })
		if len(names) == 0 {
			return nil
		}
		return each(names)
	})
}

// listSlots lists the names of the keys in the given slots on a node.
func (l *lister) listSlots(slots []slot.Slot, each func([][]byte) error) error {
	for _, s := range slots {
		number := strconv.Itoa(int(s))
		count, err := l.ask("CLUSTER", "COUNTKEYSINSLOT", number)
		if err != nil && containsAny(err.Error(), "wrong number of arguments", "unknown", "Unknown", "NOPERM") {
			return l.scanSlots(slots, each) // Dragonfly cannot list the keys of a slot
		}
		if err != nil {
			return err
		}
		if string(count.Text) == "0" {
			continue
		}
		reply, err := l.ask("CLUSTER", "GETKEYSINSLOT", number, string(count.Text))
		if err != nil {
			return err
		}
		names, err := namesOf(reply)
		if err != nil {
			return l.withAddr(fmt.Errorf("GETKEYSINSLOT: %w", err))
		}
		for some := range slices.Chunk(names, pageKeys) {
			if err := each(some); err != nil {
				return err
			}
		}
	}
	return nil
}
