package wire

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func TestAPipelineIsOneWriteForEachNode(t *testing.T) {
	const steps = `{pipeline: ["GET {a}1", "GET {b}1", "GET {a}2", "GET {b}2"]}, "GET {a}3"` // b is on node 0, and a on node 1
	for _, open := range []bool{false, true} {
		s := newSim(t, 2, true, Options{})
		s.serve = func(k *conn, _ []string) (string, int64) { return "+OK\r\n", s.now + int64(1+k.node.index*9)*milli }
		load := stepsLoad(t, steps, 1)
		load.Requests = 5
		if open {
			load.Streams[0].Schedule = &every{milli, sec}
		}
		s.begin(load)
		s.run()
		writes := lists.Map(s.wrote, func(line string) string { return line[:1] + line[strings.IndexByte(line, ':'):] })
		slices.Sort(writes)
		if want := []string{"0: GET {b}1 GET {b}2", "1: GET {a}1 GET {a}2", "1: GET {a}3"}; !slices.Equal(writes, want) {
			t.Errorf("open loop %t: wrote %q, want %q", open, writes, want)
		}
		if last := s.ended[4].Iteration; !last.Ended || last.Failed || last.Nanos != 20*milli {
			t.Errorf("open loop %t: the iteration is %+v, want two round trips of the slower node", open, last)
		}
	}
}

func TestAnErrorInAPipelineLetsItsOtherCommandsEnd(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.answerIn(milli, map[string]string{"a": "-ERR no\r\n"})
	load := stepsLoad(t, `{pipeline: [GET a, GET b]}, GET c`, 1)
	load.Requests = 3
	s.begin(load)
	s.run()
	if len(s.ended) != 2 || s.ended[1].Status != request.OK || !s.ended[1].Iteration.Ended || !s.ended[1].Iteration.Failed {
		t.Errorf("got %s", s.transcript())
	}
}

// shakyCluster simulates three nodes whose slots move, whose connections break, and of which one
// fails for a while. It has no keys, but knows transactions and what each connection watches.
type shakyCluster struct {
	*sim
	random   *rand.Rand
	turned   int // how often all slots have moved on to the next node
	down     int // the node that has failed, or -1
	sessions map[*conn]*session
	ran      func(k *conn, command []string) // gets each command that a node executes
}

type session struct {
	generation int32
	repliedAt  int64
	watched    string
	queued     [][]string // nil outside MULTI
	refused    bool
}

func newShakyCluster(t *testing.T, seed uint64) *shakyCluster {
	c := &shakyCluster{sim: newSim(t, 3, true, Options{}), random: rand.New(rand.NewPCG(seed, 1)), down: -1, sessions: map[*conn]*session{}}
	c.accept = func(k *conn) (string, int64) {
		if int(k.node.index) == c.down {
			return targets.ClassRefused, 100 * micro
		}
		return "", 100 * micro
	}
	c.serve = func(k *conn, command []string) (string, int64) {
		own := c.sessionOf(k)
		own.repliedAt = max(own.repliedAt, c.now+c.random.Int64N(2*milli))
		return c.execute(k, own, command), own.repliedAt
	}
	for range 12 {
		c.at(c.random.Int64N(300*milli), func() { c.turned++ })
		c.at(c.random.Int64N(300*milli), func() { c.breakWhere(func(*conn) bool { return c.random.IntN(4) == 0 }) })
	}
	c.at(100*milli, func() {
		c.down = c.random.IntN(3)
		c.breakWhere(func(k *conn) bool { return int(k.node.index) == c.down })
	})
	c.at(200*milli, func() { c.down = -1 })
	return c
}

func (c *shakyCluster) breakWhere(breaks func(*conn) bool) {
	for _, k := range c.core.conns {
		if k.state == connOpen && breaks(k) {
			c.lose(k, targets.ClassClosed, c.now)
		}
	}
}

func (c *shakyCluster) sessionOf(k *conn) *session {
	if own := c.sessions[k]; own == nil || own.generation != k.generation {
		c.sessions[k] = &session{generation: k.generation}
	}
	return c.sessions[k]
}

// redirect returns the MOVED for a key that a node does not own, or "".
func (c *shakyCluster) redirect(k *conn, key string) string {
	at := slot.Of([]byte(key))
	owner := (int(at)*3/int(slot.DefaultCount) + c.turned) % 3
	if owner == c.down {
		owner = (owner + 1) % 3
	}
	if owner == int(k.node.index) {
		return ""
	}
	return fmt.Sprintf("-MOVED %d 10.0.0.1:%d\r\n", at, 7000+owner)
}

func (c *shakyCluster) execute(k *conn, own *session, command []string) string {
	switch command[0] {
	case "UNWATCH":
		if c.random.IntN(10) == 0 {
			return "-NOPERM\r\n"
		}
		own.watched = ""
		return "+OK\r\n"
	case "MULTI":
		own.queued = [][]string{}
		return "+OK\r\n"
	case "EXEC":
		return c.commit(k, own)
	}
	switch moved := c.redirect(k, command[1]); {
	case moved != "":
		own.refused = own.queued != nil
		return moved
	case own.queued != nil:
		own.queued = append(own.queued, command)
		return "+QUEUED\r\n"
	case command[0] == "WATCH":
		own.watched += command[1]
	default:
		c.ran(k, command)
	}
	return "+OK\r\n"
}

// commit ends a transaction. A third of the watched ones are aborted.
func (c *shakyCluster) commit(k *conn, own *session) string {
	defer func() { *own = session{generation: own.generation, repliedAt: own.repliedAt} }()
	switch {
	case own.refused:
		return "-EXECABORT\r\n"
	case own.watched != "" && c.random.IntN(3) == 0:
		return "*-1\r\n"
	}
	for _, command := range own.queued {
		c.ran(k, command)
	}
	return "*1\r\n+OK\r\n"
}

// send runs 300 ms of an iteration. Odd seeds have an open loop, and every third one is interrupted.
func (c *shakyCluster) send(steps string, seed uint64, pipeline int) {
	load := stepsLoad(c.t, steps, 4)
	load.Nanos = 300 * milli
	load.Pipeline = cmp.Or(pipeline, 1)
	for i := 0; seed%2 == 1 && i < len(load.Streams); i++ {
		load.Streams[i].Schedule = &every{int64(1+i) * milli, 6 * milli}
	}
	if seed%3 == 0 {
		c.at(c.random.Int64N(300*milli), func() { c.core.stop("interrupted", c.now) })
	}
	c.begin(load)
	c.run()
	held := slices.ContainsFunc(c.core.conns, func(k *conn) bool { return k.holder != nil })
	if c.core.pending != 0 || c.core.queuedBytes != 0 || held {
		c.t.Errorf("seed %d: %d requests are pending, %d bytes queued, a connection held: %t", seed, c.core.pending, c.core.queuedBytes, held)
	}
}

func TestPipelinesKeepTheirOrderAndRunOnce(t *testing.T) {
	const steps = `{pipeline: ["SET a{unique} 1", "SET b{unique} 1", "SET a{unique} 2", "SET b{unique} 2", "SET a{unique} 3"]}`
	redirected := 0
	for seed := range uint64(60) {
		c := newShakyCluster(t, seed)
		values := map[string]string{}
		c.ran = func(_ *conn, command []string) {
			if key, value := command[1], command[2]; value > values[key] {
				values[key] = value
			} else {
				t.Fatalf("seed %d: %s is set to %s after %s", seed, key, value, values[key])
			}
		}
		c.send(steps, seed, 1+int(seed/30))
		redirected += len(lists.Where(c.ended, func(r request.Request) bool { return r.Redirected() }))
	}
	if redirected < 1000 {
		t.Errorf("only %d requests were redirected", redirected)
	}
}
