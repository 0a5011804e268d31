package walk

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"
)

// The numbers of keys in flight. A SCAN blocks its server for about a microsecond for
// each, so pages are only as large as the distance demands.
const (
	busyPageKeys = 200
	idlePageKeys = 1000
	maxInFlight  = 4000
	keysPerMilli = 80      // of the round trip; with six round trips for each page, 13,000 keys/s remain
	maxHeldKeys  = 1 << 15 // in the pages of all nodes; each takes up to 2 kB while it is asked about
)

// A page is also limited by the time for which the server's other clients wait for it, since a
// collection costs more to measure than a string. maxBlock is a little below the limit of a paced MIGRATE.
const (
	maxBlock      = 400 * time.Microsecond // for SCAN, or for one pipeline about its keys
	maxBlockTrips = 4                      // or for this many round trips, so that a distant server is read no slower
	leastPageKeys = 25                     // which take little longer than the round trip
)

// InFlight returns how many keys must be in flight to hide a round trip.
func InFlight(roundTrip time.Duration) int {
	return int(min(maxInFlight, keysPerMilli*roundTrip/time.Millisecond))
}

// Distance returns by which factor the pages of a busy server are larger to hide the network.
func (w *Walker) Distance() int { return max(1, InFlight(w.roundTrip)/busyPageKeys) }

// Stretch returns by which factor a pipeline of slow commands may grow to hide the network:
// up to 20, and 1 on a busy server, whose clients would wait for all of it.
func (w *Walker) Stretch() int {
	if w.busy || w.o.Gentle {
		return 1
	}
	return w.Distance()
}

// pageKeys returns the COUNT of the next SCAN.
func (w *Walker) pageKeys() int {
	keys := w.briefKeys
	if w.o.Unpaced || w.o.Throttle != nil { // a throttle counts pages, whatever their size
		keys = idlePageKeys
	} else if w.busy {
		keys = min(keys, busyPageKeys)
	}
	return min(max(keys, InFlight(w.roundTrip)), max(busyPageKeys, maxHeldKeys/max(1, w.o.Nodes)))
}

// learn adapts briefKeys to the longest block of a page. It falls by a quarter at most, since
// a single block may be somebody else's stall.
func (w *Walker) learn(keys int, block time.Duration) {
	fitting := float64(keys) * float64(max(maxBlock, maxBlockTrips*w.roundTrip)) / float64(max(block, 1))
	w.briefKeys = max(int(min(fitting, float64(2*w.briefKeys), idlePageKeys)), w.briefKeys*3/4, leastPageKeys)
}

// Query selects the keys of a scan. The zero value selects all.
type Query struct {
	Match, Type string
	Limit       int64 // about how many keys the server may examine; 0: all
	// MostKeys, if not nil, limits the next page, given the last one that had keys.
	MostKeys func(last []string) int
}

// ErrLimit is the error of a scan that has reached its Limit before its end.
var ErrLimit = errors.New("SCAN has not reached the last key")

// Scan calls each with every page of SCAN that has keys, and stops at its first error.
// A key may come twice.
func (w *Walker) Scan(ctx context.Context, q Query, each func(keys []string) error) error {
	if err := w.check(ctx); err != nil {
		return err
	}
	left := max(0, w.info.Subfields("db"+strconv.Itoa(w.Options().DB)).Int("keys"))
	w.o.Progress.total.Add(left)
	defer func() { w.o.Progress.total.Add(-left) }()
	cursor := "0"
	var last []string
	fitting := PageKeys(w.replyBytes, nil)
	for examined := int64(0); q.Limit == 0 || examined < q.Limit; {
		count := min(w.pageKeys(), fitting)
		if q.MostKeys != nil {
			count = min(count, q.MostKeys(last))
		}
		next, keys, err := w.Do(ctx, q.command(cursor, count)...).Page()
		if err != nil {
			return fmt.Errorf("SCAN: %w", err)
		}
		w.page = page{keys: len(keys), block: w.lastCost}
		fitting = max(fitting, 2*count) // pages without a match take no room
		if len(keys) > 0 {
			last = keys
			fitting = PageKeys(w.replyBytes, keys)
			if err := each(keys); err != nil {
				return err
			}
		}
		w.learn(count, w.page.block)
		if q.Match == "" && q.Type == "" && len(keys) > 0 { // COUNT is only a hint
			count = len(keys)
		}
		examined += int64(count)
		done := min(left, int64(count))
		w.o.Progress.done.Add(done)
		left -= done
		if cursor = next; cursor == "0" {
			return nil
		}
	}
	return ErrLimit
}

func (q Query) command(cursor string, count int) []any {
	words := []any{"SCAN", cursor, "COUNT", count}
	if q.Match != "" {
		words = append(words, "MATCH", q.Match)
	}
	if q.Type != "" {
		words = append(words, "TYPE", q.Type)
	}
	return words
}

// Progress counts the keys of the scans that have begun. Several goroutines may use it.
type Progress struct{ done, total atomic.Int64 }

// Keys returns about how many keys were examined, and how many there are. Both leave out
// the servers that do not count their keys.
func (p *Progress) Keys() (done, total int64) { return p.done.Load(), p.total.Load() }

// Share returns the share of the keys that were examined, or 0 if that is unknown.
func (p *Progress) Share() float64 {
	done, total := p.Keys()
	return float64(done) / float64(max(1, total))
}
