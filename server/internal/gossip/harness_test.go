package gossip

import (
	"flag"
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// world is a simulated network of nodes, in which messages arrive without
// delay.
type world struct {
	t     testing.TB
	seed  uint64
	now   int64
	nodes []*server
	cut   [2]*server // these two cannot reach each other
}

// apart reports whether two servers cannot reach each other.
func (w *world) apart(a, b *server) bool {
	return a.apart != b.apart || w.cut == [2]*server{a, b} || w.cut == [2]*server{b, a}
}

// server is a simulated node: a machine, and the state of its server.
type server struct {
	*Machine
	w          *world
	port       int
	dead       bool
	apart      int                // number of its network partition; nodes with different numbers cannot reach each other
	links      map[Link]end       // the other end of each link
	keys       map[slot.Slot]bool // slots in which it has keys
	unwritable bool
	granting   bool
	offset     int64
	copies     string // port of the primary that it replicates from; "": it is a primary
	paused     bool
	lost       []slot.Slot
	heard      []Delivery
	dials      int
}

type end struct {
	to   *server
	link Link
}

var worldSeed = flag.Uint64("seed", 1, "seed of the nodes' random choices; scripts/trials simulate tries many")

func newWorld(t testing.TB, nodes int) *world {
	w := &world{t: t, seed: *worldSeed, now: 1_700_000_000_000}
	t.Cleanup(func() {
		for _, s := range w.nodes {
			if err := s.audit(); err != nil {
				t.Errorf("node %s: %v", s.id(), err)
			}
		}
		if t.Failed() {
			t.Logf("seed %d", w.seed)
		}
	})
	for range nodes {
		w.start()
	}
	return w
}

func (w *world) start() *server {
	i := len(w.nodes)
	s := &server{w: w, port: 7000 + i, links: map[Link]end{}, keys: map[slot.Slot]bool{}}
	settings := DefaultSettings()
	settings.TimeoutMillis = 2000
	s.Machine = New(Identity{ID: fmt.Sprintf("%040x", i+1), Port: s.port, BusPort: s.port + 10000}, settings, w.seed+uint64(i))
	w.nodes = append(w.nodes, s)
	return s
}

func (s *server) local() Local {
	return Local{NowMillis: s.w.now, Offset: s.offset, Linked: true, HasKeys: func(slot slot.Slot) bool { return s.keys[slot] },
		Unwritable: func() bool { return s.unwritable }, Granting: s.granting}
}

// run advances the clock, and calls each living machine's Tick every 100 ms.
func (w *world) run(millis int64) {
	for ; millis > 0; millis -= 100 {
		w.now += 100
		for _, s := range w.nodes {
			if !s.dead {
				s.Tick(s.local())
				s.act()
			}
		}
	}
}

// until advances the clock until a condition holds. It returns the elapsed
// milliseconds.
func (w *world) until(goal string, holds func() bool) int64 {
	w.t.Helper()
	for begun := w.now; w.now < begun+60_000; w.run(100) {
		if holds() {
			return w.now - begun
		}
	}
	w.t.Fatalf("timed out after a simulated minute, waiting until %s", goal)
	return 0
}

// act carries out the machine's effects.
func (s *server) act() {
	fx := s.Take()
	s.lost = append(s.lost, fx.Lost...)
	for _, lost := range fx.Lost {
		delete(s.keys, lost)
	}
	if fx.Follow != nil {
		s.copies = fx.Follow.Host
		if fx.Follow.Host != "" {
			s.copies = fmt.Sprint(fx.Follow.Port)
		}
	}
	if fx.PauseMillis != 0 {
		s.paused = fx.PauseMillis > 0
	}
	s.heard = append(s.heard, fx.Delivered...)
	for _, l := range fx.Close {
		s.cut(l)
	}
	s.dials += len(fx.Dial)
	for _, d := range fx.Dial {
		to := s.w.at(d.Port - 10000)
		if to == nil || to.dead || s.w.apart(s, to) {
			s.Unlinked(s.local(), d.Link)
			continue
		}
		there := to.Accepted(to.local(), "127.0.0.1", "127.0.0.1")
		s.links[d.Link], to.links[there] = end{to, there}, end{s, d.Link}
		s.Linked(s.local(), d.Link, "127.0.0.1")
	}
	for _, send := range fx.Send {
		if e, open := s.links[send.Link]; open && !e.to.dead && !s.w.apart(s, e.to) {
			e.to.Receive(e.to.local(), e.link, send.Message)
			e.to.act()
		}
	}
	if len(fx.Dial) > 0 || len(fx.Send) > 0 {
		s.act()
	}
}

// cut closes a link, and informs the machine at the other end.
func (s *server) cut(l Link) {
	e, open := s.links[l]
	delete(s.links, l)
	if open && !e.to.dead {
		delete(e.to.links, e.link)
		e.to.Unlinked(e.to.local(), e.link)
	}
}

func (w *world) at(port int) *server {
	if i := port - 7000; i >= 0 && i < len(w.nodes) {
		return w.nodes[i]
	}
	return nil
}

// kill stops a server and breaks its links.
func (s *server) kill() {
	s.dead = true
	for l := range s.links {
		s.cut(l)
	}
}

// revive resumes a killed server with its old state, as if it had only been
// paused.
func (s *server) revive() { s.dead = false }

func (s *server) id() string { return s.self.id }

func (s *server) meet(other *server) {
	s.w.t.Helper()
	s.must(s.Meet(s.local(), "127.0.0.1", other.port, other.port+10000))
	s.act()
}

func (s *server) must(err error) {
	s.w.t.Helper()
	if err != nil {
		s.w.t.Fatal(err)
	}
	s.act()
}

// take makes the server the owner of the slots from first to last.
func (s *server) take(first, last int) {
	s.w.t.Helper()
	var slots []slot.Slot
	for i := first; i <= last; i++ {
		slots = append(slots, slot.Slot(i))
	}
	s.must(s.ChangeSlots(s.local(), func(m *topology.Map) (*topology.Map, error) { return m.Add(slots) }))
}

// cluster returns a cluster of primaries with some replicas each. Node
// i+k*primaries is a replica of node i.
func cluster(t testing.TB, primaries, replicas int) *world {
	t.Helper()
	w := newWorld(t, primaries*(1+replicas))
	for i, s := range w.nodes {
		s.must(s.SetConfigEpoch(s.local(), uint64(i+1)))
		if i < primaries {
			s.take(i*16384/primaries, (i+1)*16384/primaries-1)
		}
	}
	for _, s := range w.nodes[1:] {
		s.meet(w.nodes[0])
	}
	w.until("all nodes know each other", w.acquainted)
	for i, s := range w.nodes[primaries:] {
		s.must(s.Replicate(s.local(), w.nodes[i%primaries].id()))
	}
	w.until("all nodes agree and serve", w.agree)
	return w
}

// acquainted reports whether every living node has all nodes in its records,
// and no handshake is pending.
func (w *world) acquainted() bool {
	for _, s := range w.nodes {
		if s.dead {
			continue
		}
		if len(s.Map().Nodes()) != len(w.nodes) || len(s.Members()) != len(w.nodes) {
			return false
		}
	}
	return true
}

// agree reports whether all living nodes serve clients, and record the same
// owners and roles.
func (w *world) agree() bool {
	view := ""
	for _, s := range w.nodes {
		if s.dead {
			continue
		}
		m := s.Map()
		if !m.Serves() {
			return false
		}
		mine := ""
		for _, span := range m.Spans() {
			mine += fmt.Sprintf("%s %s\n", span, m.Nodes()[span.Owner].ID)
		}
		for _, other := range w.nodes {
			i, known := m.Lookup(other.id())
			if !known {
				return false
			}
			mine += m.Nodes()[i].Of + "\n"
		}
		if view == "" {
			view = mine
		}
		if mine != view {
			return false
		}
	}
	return true
}
