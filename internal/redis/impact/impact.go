// Package impact counts the keys that servers evict, and the writes that they refuse, while a
// command reads them. A full cache does both anyway, so the counts come with their rates before.
package impact

import (
	"context"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// Baseline is for how long a server's usual rates are measured.
const Baseline = time.Second

// The notices of a Meter.
var (
	AsBefore   = notice.Define("losses_while_reading", notice.Note)
	MoreLosses = notice.Define("more_losses_while_reading", notice.Warning)
)

// Meter adds up the losses of servers. The zero value is ready, and safe for concurrent use.
type Meter struct {
	mu               sync.Mutex
	ends             []func()
	clients          []redisclient.Client
	seconds          float64 // the longest watch
	evicted, refused loss
}

// loss is the growth of one counter.
type loss struct{ count, perSec, perSecBefore float64 }

type reading struct {
	at               time.Time
	evicted, refused int64 // evicted is negative if the server does not tell
}

// Watch begins to count for one server, until End. If the server has ever lost a key
// or a write, Watch first waits for Baseline. info returns its INFO.
func (m *Meter) Watch(ctx context.Context, info func(context.Context, ...string) (serverinfo.Info, error)) {
	read := func(ctx context.Context) reading {
		ctx, cancel := context.WithTimeout(ctx, await.Limit(ctx, redisclient.DefaultTimeout))
		defer cancel()
		fields, _ := info(ctx) // a server that does not answer is left out
		return reading{time.Now(), fields.Int("evicted_keys"), fields.RefusedWrites()}
	}
	earlier := read(ctx)
	before := earlier
	if (earlier.evicted > 0 || earlier.refused > 0) && await.Pause(ctx, Baseline) == nil {
		before = read(ctx)
	}
	if before.evicted < 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ends = append(m.ends, func() {
		after := read(context.WithoutCancel(ctx))
		seconds := after.at.Sub(before.at).Seconds()
		add := func(l *loss, usual, count int64) {
			l.perSecBefore += float64(max(0, usual)) / max(Baseline, before.at.Sub(earlier.at)).Seconds()
			if count > 0 { // it is negative after CONFIG RESETSTAT
				l.count += float64(count)
				l.perSec += float64(count) / seconds
			}
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		m.seconds = max(m.seconds, seconds)
		add(&m.evicted, before.evicted-earlier.evicted, after.evicted-before.evicted)
		add(&m.refused, before.refused-earlier.refused, after.refused-before.refused)
	})
}

// WatchAt is Watch with a new client, which the caller may use until End.
func (m *Meter) WatchAt(ctx context.Context, options redisclient.Options) redisclient.Client {
	client := redisclient.New(options)
	m.Watch(ctx, inspect.Over(client).Info)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clients = append(m.clients, client)
	return client
}

// End ends the counting for all servers. The calls of Watch must have returned.
func (m *Meter) End() {
	var all sync.WaitGroup
	for _, end := range m.ends {
		all.Go(end)
	}
	all.Wait()
	for _, client := range m.clients {
		_ = client.Close()
	}
	m.ends = nil
	m.clients = nil
}

// Notices calls End, and returns the losses, if there are any. during names the reading, such as "the scan".
func (m *Meter) Notices(during string) (found notice.List) {
	m.End()
	report := func(l loss, thing, fate string) {
		if l.count == 0 {
			return
		}
		kind := AsBefore
		if l.count > 2*(l.perSecBefore+1)*max(m.seconds, Baseline.Seconds()) { // one second tells the rate only roughly
			kind = MoreLosses
		}
		found.Add(kind.Newf("%s %s in the %s of %s: %s, compared with %s before.", human.Counted(int64(l.count), thing), fate,
			human.Seconds(m.seconds), during, human.Rate(l.perSec), human.Rate(l.perSecBefore)).About(fate))
	}
	report(m.evicted, "key", "evicted")
	report(m.refused, "write", "refused (OOM)")
	return found
}
