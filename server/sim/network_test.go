package sim

import (
	"slices"
	"testing"
	"time"

	"slotbench/server/internal/gossip"
)

// counter is a machine that connects to all others, and sends increasing
// numbers on every link.
type counter struct {
	Machine // nil: the network calls no other methods
	t       *testing.T
	hosts   []string
	links   gossip.Link
	sent    map[gossip.Link]uint64
	heard   map[gossip.Link]uint64
	open    []gossip.Link // links that have not ended
	effects gossip.Effects
	got     *int
}

func (c *counter) Standing() gossip.Standing { return gossip.Standing{} }

func (c *counter) Take() gossip.Effects {
	e := c.effects
	c.effects = gossip.Effects{}
	return e
}

func (c *counter) NextTickMillis() int64 { return 100 }

func (c *counter) Tick(gossip.Local) {
	if len(c.open) < 2*len(c.hosts) {
		for _, host := range c.hosts {
			c.links++
			c.effects.Dial = append(c.effects.Dial, gossip.Dial{Link: c.links, Host: host, Port: 16379})
		}
	}
	for _, link := range c.open {
		c.sent[link]++
		c.effects.Send = append(c.effects.Send, gossip.Send{Link: link, Message: &gossip.Message{Type: gossip.Publish, Offset: int64(c.sent[link])}})
	}
	if len(c.open) > 0 && c.links%5 == 0 {
		c.effects.Close = append(c.effects.Close, c.open[0])
		c.open = c.open[1:]
	}
}

func (c *counter) Accepted(gossip.Local, string, string) gossip.Link {
	c.links++
	c.open = append(c.open, c.links)
	return c.links
}

func (c *counter) Linked(_ gossip.Local, link gossip.Link, _ string) { c.open = append(c.open, link) }

func (c *counter) Unlinked(_ gossip.Local, link gossip.Link) {
	c.open = slices.DeleteFunc(c.open, func(l gossip.Link) bool { return l == link })
}

func (c *counter) Receive(_ gossip.Local, link gossip.Link, m *gossip.Message) {
	*c.got++
	if !slices.Contains(c.open, link) {
		c.t.Errorf("got a message on link %d, which is not open", link)
	}
	c.heard[link]++
	if uint64(m.Offset) != c.heard[link] {
		c.t.Errorf("link %d delivered message %d after message %d; want consecutive numbers", link, m.Offset, c.heard[link]-1)
		c.heard[link] = uint64(m.Offset)
	}
}

// TestLinksKeepOrder tests the simulated network. Whatever the faults, each link
// must deliver its messages in order until it ends.
func TestLinksKeepOrder(t *testing.T) {
	for seed := range uint64(20) {
		got := 0
		w := newWorld(Options{Seed: seed})
		w.options.New = func(gossip.Identity, gossip.Settings, uint64) Machine {
			c := &counter{t: t, sent: map[gossip.Link]uint64{}, heard: map[gossip.Link]uint64{}, got: &got}
			for _, p := range w.processes {
				c.hosts = append(c.hosts, p.host)
			}
			return c
		}
		w.add(shape{primaries: 5})
		for _, p := range w.processes {
			p.start()
		}
		w.slow = 100
		for range 100 {
			w.disturb()
			w.pass(300*time.Millisecond, time.Hour, nil)
		}
		if w.violation != nil || got < 1000 {
			t.Errorf("seed %d: %d messages arrived, violation %v; want at least 1000 and no violation", seed, got, w.violation)
		}
		if t.Failed() {
			return
		}
	}
}
