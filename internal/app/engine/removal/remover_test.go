package removal

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// command is a source that repeats one write.
type command []string

func (c command) Next(r *request.Request) bool {
	r.Frame = resp.AppendArray(nil, len(c))
	for _, word := range c {
		r.Frame = resp.AppendBulk(r.Frame, word)
	}
	r.Write = true
	r.Seq++
	return true
}

func TestKeysWithoutThePrefixStay(t *testing.T) {
	stream := regenerator{source: command{"MSET", "theirs", "1", "run:a", "2"}, until: 1, prefix: "run:", counts: [request.MaxOps]bool{true}}
	m := newRemoval(nil, []regenerator{stream}, PerSecAndNode).removers[0]
	m.findKeys()
	if !slices.Equal(m.keys, []string{"run:a"}) {
		t.Errorf("it would remove %q", m.keys)
	}
}

func TestDistantRemovalKeepsItsRate(t *testing.T) {
	r := newRemoval(make([]string, 10_000), nil, 40_000)
	r.inFlight = 4000
	r.pass(slot.Even(slot.DefaultCount, make([]slot.Node, 1)))
	m := r.removers[0]
	m.now = func() time.Duration { return 50 * time.Millisecond }
	for one := new(request.Request); m.Next(one) && len(one.Frame) > 0; {
	}
	if m.sent != 501 {
		t.Errorf("after a round trip, one of four clients sends %d deletions, want 501", m.sent)
	}
}
