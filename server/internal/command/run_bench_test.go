package command

import (
	"bytes"
	"fmt"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/store"
)

// BenchmarkRun measures GET and SET without a connection: from the arguments to
// the reply. It runs them on a standalone server, on a cluster node, and with a
// journal.
func BenchmarkRun(b *testing.B) {
	for name, router := range map[string]Router{"standalone": nil, "cluster": scriptedRouter(nil), "recorded": nil} {
		d := NewDispatcher(Config{Store: store.NewArena(slot.DefaultCount, 1), Router: router, Node: quietNode{}, Clock: func() int64 { return 0 },
			Journal: journal.New(0, 0)})
		d.RecordChanges(name == "recorded")
		d.ReadJournal(true)
		x := d.NewContext(d.NewStats())
		x.Client, x.NowMillis = &Client{Proto: 2, Authenticated: true}, 1_000_000
		const keys = 256
		var sets, gets, texts [keys][][]byte
		for i := range keys {
			key := fmt.Appendf(nil, "key:%d", i)
			sets[i] = [][]byte{[]byte("SET"), key, bytes.Repeat([]byte("v"), 100)}
			gets[i] = [][]byte{[]byte("GET"), key}
			texts[i] = [][]byte{resp.AppendCommand(nil, sets[i]...)}
		}
		out := make([]byte, 0, 1024)
		for _, line := range []struct {
			name string
			args *[keys][][]byte
			want byte
		}{{"SET", &sets, '+'}, {"GET", &gets, '$'}} {
			b.Run(name+"/"+line.name, func(b *testing.B) {
				for i := range b.N {
					args := line.args[i%keys]
					x.Args, x.Text, x.Out = args, texts[i%keys][0], out
					p := x.Prepare(args)
					if x.Run(p, 150) != Done || x.Out[0] != line.want {
						b.Fatalf("unexpected outcome or reply: %q", x.Out)
					}
				}
			})
		}
	}
}
