package plane

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/server/internal/gossip"
)

// typical returns a ping as it is sent in a cluster of up to forty nodes.
func typical() *gossip.Message {
	m := messages()[0]
	m.Forgotten, m.Nodename = nil, ""
	m.Gossip = nil
	for i := range 4 {
		m.Gossip = append(m.Gossip, gossip.Rumour{ID: strings.Repeat(fmt.Sprint(i), gossip.IDLen), Host: "10.0.0.1", Port: 7000 + i, BusPort: 17000 + i})
	}
	return m
}

func BenchmarkAppend(b *testing.B) {
	m := typical()
	frame := AppendMessage(nil, m)
	b.ReportAllocs()
	b.SetBytes(int64(len(frame)))
	for b.Loop() {
		frame = AppendMessage(frame[:0], m)
	}
}

// BenchmarkParse parses the messages of one link with a single MessageParser,
// as a node does.
func BenchmarkParse(b *testing.B) {
	frame := AppendMessage(nil, typical())
	var p MessageParser
	b.ReportAllocs()
	b.SetBytes(int64(len(frame)))
	for b.Loop() {
		if _, err := p.Parse(frame); err != nil {
			b.Fatal(err)
		}
	}
}

func TestAppendAllocatesNothing(t *testing.T) {
	m := typical()
	frame := AppendMessage(nil, m)
	if n := testing.AllocsPerRun(100, func() { frame = AppendMessage(frame[:0], m) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}
