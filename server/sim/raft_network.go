package sim

import (
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"slotbench/server/internal/raft"
)

// send sends a letter. It arrives after a while, and may overtake others. It
// may also get lost or arrive twice.
func (w *raftWorld) send(from *raftProcess, l raft.Letter) {
	addr := l.Addr
	if addr == "" {
		addr = from.machine.Addr(l.To)
	}
	host, _, _ := strings.Cut(addr, ":")
	at := slices.IndexFunc(w.processes, func(p *raftProcess) bool { return p.host == host })
	if host == "" || at < 0 {
		from.later(w.delay(), func() { from.machine.Lost(from.local(), l.To, l.Raft.GetType() == pb.MsgSnap) })
		return
	}
	to := w.processes[at]
	l.Origin = raft.Origin{Bus: from.bus(), Host: from.host, At: to.host}
	carried := &l.Message
	if l.Relayed != nil {
		l.Relayed = new(*l.Relayed)
		carried = l.Relayed
	}
	if carried.Raft != nil {
		carried.Raft = proto.Clone(carried.Raft).(*pb.Message)
	}
	if w.options.Break != nil {
		w.options.Break(carried)
	}
	snapshot := l.Raft != nil && l.Raft.GetType() == pb.MsgSnap
	if w.blocked[from.index][to.index] || w.random.IntN(1000) < w.lossy {
		from.later(w.delay(), func() { from.machine.Lost(from.local(), l.To, snapshot) })
		return
	}
	for range 1 + min(1, w.random.IntN(1000)/max(1, 1000-w.twice)) {
		life := to.life
		w.after(w.delay(), func() {
			if to.life != life || to.machine == nil || w.blocked[from.index][to.index] {
				return
			}
			w.result.Messages++
			to.step(life, func() { to.machine.Receive(to.local(), l.Message) })
		})
	}
	if snapshot {
		from.later(w.delay(), func() { from.machine.SnapshotSent(from.local(), l.To) })
	}
}

func (w *raftWorld) delay() time.Duration {
	d := w.latency + w.upTo(w.latency)
	if w.lossy > 0 && w.random.IntN(50) == 0 {
		d += w.upTo(w.timeout() / 2)
	}
	return d
}

// split partitions the network: messages from the nodes selected by apart to
// the other nodes are lost. If bothWays is true, so are messages in
// the opposite direction.
func (w *raftWorld) split(apart func(p *raftProcess) bool, bothWays bool) {
	w.parted = true
	for i, p := range w.processes {
		for j, q := range w.processes {
			w.blocked[i][j] = apart(p) && !apart(q) || bothWays && !apart(p) && apart(q)
		}
	}
}
