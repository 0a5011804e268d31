package ranges

import (
	"context"
	"sync"
	"time"
)

const (
	// maxCredit is how much lost time a copy may make up for by sending faster.
	// A sleep lasts about a millisecond longer than it should.
	maxCredit = 5 * time.Millisecond
	// maxDebt is the longest pause after a large value. It is shorter than
	// stallMillis, so a rate limit does not make a migration fail.
	maxDebt = time.Minute
	// paceCheck is the interval at which a pause looks for a new rate limit.
	paceCheck = 100 * time.Millisecond
)

// pacer limits the rate at which all migrations of a node together copy keys.
type pacer struct {
	limit func() int64 // bytes per second; 0: no limit

	mu        sync.Mutex
	owedBytes float64   // sent ahead of the limit; negative: the copy is behind
	updated   time.Time // when owedBytes was last reduced
}

// spend records that bytes were sent.
func (p *pacer) spend(bytes int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.owedBytes += float64(bytes)
}

// wait waits until the limit allows more bytes. It returns false if ctx ends
// first.
func (p *pacer) wait(ctx context.Context) bool {
	for {
		pause := p.pause(time.Now())
		if pause <= 0 {
			return true
		}
		select {
		case <-time.After(min(pause, paceCheck)):
		case <-ctx.Done():
			return false
		}
	}
}

// pause returns how long the copy must wait at the current limit.
func (p *pacer) pause(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	rate := float64(p.limit())
	owed := p.owedBytes - rate*now.Sub(p.updated).Seconds()
	p.owedBytes = min(max(owed, -rate*maxCredit.Seconds()), rate*maxDebt.Seconds())
	p.updated = now
	if p.owedBytes <= 0 {
		return 0
	}
	return time.Duration(p.owedBytes / rate * float64(time.Second))
}
