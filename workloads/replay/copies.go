package replay

import (
	"cmp"
	"container/heap"
	"fmt"
	"math"
	"sort"
	"strconv"
	"time"

	"slotbench/internal/redis/slot"
)

// An application that grows gets more clients, not faster ones. So a higher rate is made of
// copies of a Loop, each with its own clients, and each at about the recorded speed:
//
//	the loop   ├──────────────────────────────────┤
//	copy 0     ├───────►
//	copy 1                          ├───────►
//	copy 2             ├───────►
//	copy 3     ──►                          ├──────
//
// They begin at different points, so that their bursts do not coincide, and a short load
// still samples the whole recording. They share the keys that the logs only read. Of each
// other key, a copy has its own in the same slot: queues and locks then work as recorded,
// and a hot slot stays hot. In contrast, Options.Amplify multiplies the whole keyspace.
// passes.go gives these keys the state that they had in the recording.

const (
	maxCopies       = 10_000
	maxSkipped      = 4e6      // pipelines before the starts of all copies; looking through them takes about a second
	connectionBytes = 56 << 10 // of a server's buffers for a client
)

// Copies is a load of copies of a Loop.
type Copies struct {
	Count int
	// SpedUp says why there are too few copies for the recorded speed, or is "".
	SpedUp string

	loop     *Loop
	speed    float64
	nanos    int64 // the recorded time that each copy plays
	clients  int
	repeats  bool                    // a copy stays on its keys when it begins the loop again
	keys     map[databaseKey][]int32 // the passes, except the first, that use a written key
	missed   [][]int32               // by copy, the pipelines to catch up on, the latest first
	restored int64                   // how many of their keys come from RDB files
}

type databaseKey struct {
	db   int
	name string
}

// Room limits copies.
type Room struct {
	Bytes       float64 // for their keys and connections
	Connections int     // 0: MaxClients, which further clients may share
	NoKeys      string  // why they must not have keys of their own, or ""
}

// AtRate returns the copies that have a mean rate for a length of time, after a warm-up.
func (l *Loop) AtRate(perSec float64, warmup, length time.Duration, room Room) *Copies {
	perSec /= float64(l.options.Amplify)
	return l.copies(perSec/l.PerSec(), room, func(c *Copies) {
		c.speed = c.speedFor(perSec, warmup, length)
		c.nanos = int64(c.speed*float64(warmup+length)) + 1
	})
}

// ClosedLoop returns endless copies with at least so many clients, as fast as possible.
func (l *Loop) ClosedLoop(clients int, room Room) *Copies {
	return l.copies(float64(clients)/float64(cmp.Or(l.options.Clients, clients)), room, func(c *Copies) {
		c.nanos = maxNanos
		c.repeats = true
	})
}

// copies returns the wanted number of copies, or as many as there is room for. pace sets their speed and time.
func (l *Loop) copies(wanted float64, room Room, pace func(*Copies)) *Copies {
	c := &Copies{loop: l, Count: max(1, int(math.Ceil(wanted)))}
	limit := func(most int, why string) {
		if most = max(1, most); c.Count > most {
			c.Count = most
			c.SpedUp = why
		}
	}
	clients, connections := l.options.Clients, cmp.Or(room.Connections, MaxClients)
	limit(maxCopies, fmt.Sprintf("%d copies are the most", maxCopies))
	if clients > 0 && (l.stateful || room.Connections > 0) {
		limit(connections/clients, fmt.Sprintf("more copies need more than %d connections (--connections)", connections))
	}
	if why := cmp.Or(room.NoKeys, l.whyNoKeys()); why != "" && l.changes() {
		limit(1, why)
		c.repeats = true
	}
	for {
		c.clients = min(clients*c.Count, connections)
		pace(c)
		if fits := c.findKeys(room.Bytes - float64((c.clients-clients)*connectionBytes)); fits || (c.Count == 1 && c.repeats) {
			return c
		}
		c.repeats = c.repeats || c.Count == 1
		limit(c.Count/2, "more copies need too much of the system's memory")
	}
}

// whyNoKeys says why the keys of a copy cannot have other names, or returns "".
func (l *Loop) whyNoKeys() string {
	o := &l.options
	for id, s := range o.Survey.Scripts {
		if runs := o.Prefix == "" && (s.Text != "" || o.Loaded[id]); runs && s.Strays {
			return "a script makes up the names of its keys, so a copy cannot have its own"
		}
	}
	return ""
}

// start returns the point at which a copy begins. Steps of the golden ratio spread any
// number of copies evenly, and fall into no period of the traffic.
func (c *Copies) start(number int) int64 {
	_, share := math.Modf(float64(number) * math.Phi)
	if len(c.loop.written) > 0 {
		share *= min(1, maxSkipped/(float64(c.Count)*float64(len(c.loop.times))/2))
	}
	return int64(share * float64(c.loop.nanos))
}

// speedFor returns the speed at which the copies have a rate. It is no fixed multiple of the
// rate, since the logs may be busier in one part than in another.
func (c *Copies) speedFor(perSec float64, warmup, length time.Duration) float64 {
	l := c.loop
	reaches := func(speed float64) bool {
		var n int64
		for number := range c.Count {
			n += l.before(l.requests, c.start(number)+int64(speed*float64(warmup+length)))
			n -= l.before(l.requests, c.start(number)+int64(speed*float64(warmup)))
		}
		return float64(n) >= perSec*length.Seconds()
	}
	high := perSec / l.PerSec() / float64(c.Count)
	for !reaches(high) {
		high *= 2
	}
	const steps = 1 << 20
	speed := func(step int) float64 { return high * float64(step+1) / steps }
	return speed(sort.Search(steps-1, func(step int) bool { return reaches(speed(step)) }))
}

// Options returns the options of a trace that plays the copies. Its Restoration and its
// Removal include their keys.
func (c *Copies) Options() Options {
	o := c.loop.options
	o.copies = c
	o.Speed = c.speed
	o.Clients = c.clients
	return o
}

// appendMark appends what distinguishes a copy's key or channel from the recorded one.
func appendMark(name []byte, number int32) []byte {
	return strconv.AppendInt(append(name, copyMark, copyMark), int64(number), 10)
}

// ownKey turns the key text[from:] into that of a pass.
func (c *Copies) ownKey(text []byte, from int, number int32) []byte {
	key := text[from:]
	if _, tagged := slot.Tag(key); c.loop.cluster && !tagged {
		text = append(append(append(text, '{'), key...), '}')
	}
	return appendMark(text, number)
}

// playCopies makes the requests of all copies, in the order of their times.
func (p *player) playCopies() error {
	c, l := p.copies, p.copies.loop
	p.first = l.pipelines[0].nanos()
	heads := make(playheads, c.Count)
	for i := range heads {
		heads[i] = playhead{number: int32(i), start: c.start(i)}
		heads[i].seek(l, l.before(l.times, c.start(i)))
	}
	heap.Init(&heads)
	var from pipeline // a copy, since the player changes it
	for heads[0].after < c.nanos {
		h := heads[0]
		heads[0].seek(l, h.n+1)
		heap.Fix(&heads, 0)
		from = *h.pipeline
		from.until = from.nanos() + heads[0].after - h.after
		p.looped = h.number
		p.pass = c.pass(h.number, h.n/int64(len(l.times)))
		p.last = from.nanos()
		p.earlier = h.after - (p.last - p.first)
		if err := p.playAmplified(&from); err != nil {
			return err
		}
	}
	return nil
}

// playhead is the position of a copy in its loop.
type playhead struct {
	number   int32
	start    int64
	n        int64 // for Loop.nth
	pipeline *pipeline
	after    int64 // recorded time from the start to that pipeline
}

func (h *playhead) seek(l *Loop, n int64) {
	h.n = n
	h.pipeline, h.after = l.nth(n)
	h.after -= h.start
}

// playheads is a heap of a fixed size, with the earliest first.
type playheads []playhead

func (h playheads) Len() int           { return len(h) }
func (h playheads) Less(i, j int) bool { return h[i].after < h[j].after }
func (h playheads) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h playheads) Push(any)           { panic("replay: the number of copies is fixed") }
func (h playheads) Pop() any           { panic("replay: the number of copies is fixed") }
