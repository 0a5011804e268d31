package plane

import (
	"math"
	"slices"
	"sync"
	"time"

	"slotbench/server/internal/gossip"
)

const (
	// syncPause is the minimum interval between non-urgent syncs of nodes.conf.
	// It is a little shorter than a second: syncs follow the alarm, which goes
	// off once a second, but may be a little early.
	syncPause = 900 * time.Millisecond
	// handoverPause is the interval between steps during a manual failover. It
	// is short, since clients wait for the failover.
	handoverPause = 5 * time.Millisecond
	// maxQueuedBytes limits the total size of the published messages waiting to
	// be sent.
	maxQueuedBytes = 64 << 20
)

// ticker runs the goroutine that calls the machine's Tick and Advance at the
// right times. The goroutine also sends the queued messages.
type ticker struct {
	ending chan struct{}
	ended  sync.WaitGroup

	// The alarm goes off when the next Tick is due. In a quiet cluster, the
	// node therefore wakes up only once a second. Plane.mu guards both fields.
	alarm  *time.Timer
	atUnix int64 // time at which the alarm goes off, in milliseconds; noAlarm: it is not set
}

const noAlarm = math.MaxInt64

func (c *ticker) start(p *Plane) {
	c.ending = make(chan struct{})
	p.mu.Lock()
	c.alarm, c.atUnix = time.NewTimer(0), 0
	p.mu.Unlock()
	c.ended.Go(func() { p.run(c.ending) })
}

// stop ends the goroutine if it was started.
func (c *ticker) stop() {
	if c.ending != nil {
		close(c.ending)
		c.ended.Wait()
		c.ending = nil
	}
}

// setAlarm makes the alarm go off after restMillis, unless it is set to an
// earlier time. The alarm goes off at a whole millisecond, together with other
// timers of the process: see journal.UntilBeat.
func (c *ticker) setAlarm(nowMillis, restMillis int64) {
	if c.alarm != nil && nowMillis+restMillis < c.atUnix {
		c.atUnix = nowMillis + restMillis
		part := time.Duration(time.Now().Nanosecond()) % time.Millisecond
		c.alarm.Reset(time.Duration(restMillis)*time.Millisecond - part)
	}
}

func (p *Plane) run(ending <-chan struct{}) {
	defer p.ticker.alarm.Stop()
	handover := time.NewTimer(handoverPause)
	defer handover.Stop()
	synced := time.Now()
	for {
		select {
		case <-ending:
			return
		case <-p.ticker.alarm.C:
			p.mu.Lock()
			p.ticker.atUnix = noAlarm
			p.mu.Unlock()
			p.step(func(l gossip.Local) { p.machine.Tick(l) })
			if now := time.Now(); now.Sub(synced) >= syncPause {
				synced = now
				p.sync()
			}
		case <-handover.C:
			p.step(p.machine.Advance)
		case <-p.queue.woken:
			published := p.queue.take()
			p.step(func(l gossip.Local) {
				for _, d := range published {
					p.machine.Publish(l, d.Channel, d.Payload, d.Shard)
				}
			})
		}
		if p.handingOver() {
			handover.Reset(handoverPause)
		}
	}
}

func (p *Plane) handingOver() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.machine.HandingOver()
}

// queue holds published messages until they are sent to other nodes. Without
// the queue, a publisher would have to wait for a step. It must not, since it
// may have slots locked.
type queue struct {
	mu     sync.Mutex
	queued []gossip.Delivery
	bytes  int
	woken  chan struct{} // has an element if messages are queued
}

// Publish sends a message to the subscribers of all other nodes. With shard, it
// sends the message only to the nodes of this node's shard. If too many
// messages are waiting, Publish drops the message.
func (p *Plane) Publish(channel, message []byte, shard bool) {
	q := &p.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bytes+len(channel)+len(message) > maxQueuedBytes && len(q.queued) > 0 {
		return
	}
	q.bytes += len(channel) + len(message)
	q.queued = append(q.queued, gossip.Delivery{Channel: slices.Clone(channel), Payload: slices.Clone(message), Shard: shard})
	select {
	case q.woken <- struct{}{}:
	default:
	}
}

func (q *queue) take() (queued []gossip.Delivery) {
	q.mu.Lock()
	defer q.mu.Unlock()
	queued, q.queued, q.bytes = q.queued, nil, 0
	return queued
}
