package wire

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// batches is a keySource that can also make whole batches of requests.
type batches struct {
	keySource
	one request.Request
}

func (b *batches) NextBatch(into *request.Batch, n int) bool {
	into.Stream, into.Seq = b.stream, b.made+1
	if b.form != nil {
		into.Forms = &[request.MaxOps]*request.Form{b.form}
	}
	for range n {
		b.one.Frame = into.Room()
		if !b.Next(&b.one) {
			break
		}
		into.Add(&b.one)
	}
	return len(into.Items) > 0
}

// erratic simulates a cluster that sends every kind of reply. Its connections
// transfer data in pieces, and some of them break. Its behaviour depends on the
// seed, the time and the key, but not on how the core stores its requests.
type erratic struct {
	*cluster
	seed uint64
	rare uint64 // on average, one reply in v.rare is unusual
}

func (v *erratic) draw(n uint64, what ...any) uint64 {
	hash := v.seed
	for _, b := range fmt.Append(nil, what...) {
		hash = (hash ^ uint64(b)) * 0x100000001b3
	}
	return rand.New(rand.NewPCG(hash, 1)).Uint64N(n)
}

func (v *erratic) serve(k *conn, command []string) (string, int64) {
	at := v.s.now + int64(v.draw(3, v.s.now, k.id))*10*micro
	if command[0] != "ASKING" && v.draw(v.rare, "odd", command[1]) == 0 {
		odd := []string{"-ERR no\r\n", "*2\r\n:1\r\n+a\r\n", ">2\r\n+invalidate\r\n_\r\n$1\r\nv\r\n", "|1\r\n+a\r\n:1\r\n:5\r\n"}
		return odd[v.draw(uint64(len(odd)), command[1])], at
	}
	reply, _ := v.cluster.serve(k, command)
	if reply == "$1\r\nv\r\n" {
		plain := []string{reply, reply, reply, "$-1\r\n", "+OK\r\n", ":12\r\n", "$300\r\n" + strings.Repeat("v", 300) + "\r\n"}
		reply = plain[v.draw(uint64(len(plain)), "plain", command[1])]
	}
	return reply, at
}

// rejectsSome fails requests by their key and their reply.
var rejectsSome = &request.Form{Answers: 1, Check: func(r *request.Request, raw []byte) string {
	if (slot.Of(r.Key())+slot.Of(raw))%9 == 0 {
		return request.ClassForeign
	}
	return ""
}}

// play runs a phase on an erratic cluster, with or without bundles. It
// returns the recorded requests.
func play(t *testing.T, seed uint64, nodes int, batched bool) (ended []request.Request, sent int64) {
	s := newSim(t, nodes, nodes > 1, Options{Timeout: 40_000_000})
	v := &erratic{simulateCluster(s), seed, 3 + 40*(seed%3)}
	if nodes > 1 {
		for at := range slot.Slot(200) {
			v.owner[at*64] = int32(at) % int32(nodes)
			if at%5 == 0 {
				v.to[at*64+1] = int32(at/5) % int32(nodes)
			}
		}
	} else {
		v.owners = func(slot.Slot) int32 { return 0 }
	}
	s.serve = v.serve
	s.takes = func(k *conn, n int) int {
		if n > 0 && v.draw(v.rare, "takes", s.now, k.id) == 0 {
			return int(v.draw(uint64(n), s.now, k.id))
		}
		return n
	}
	load := closedLoad(5, 1+int(seed%20), 500)
	for _, stream := range load.Streams[:2] { // the replies to some of their requests are inspected
		stream.Source.(*keySource).verbs = []string{"GET", "GET", "STRLEN", "STRLEN", "GET"}
	}
	for _, stream := range load.Streams[1:3] {
		stream.Source.(*keySource).form = rejectsSome
	}
	if batched {
		for i := range load.Streams {
			load.Streams[i].Source = &batches{keySource: *load.Streams[i].Source.(*keySource)}
		}
		if seed%4 < 2 { // otherwise the sources end the load, most of them within a batch
			load.Requests = 500
		}
	}
	s.begin(load)
	for i := range int64(seed % 4) {
		s.at(i*200*micro, func() {
			if k := s.core.conns[int(i)%len(s.core.conns)]; k.state == connOpen {
				s.core.lost(k, targets.ClassReset, "", s.now)
			}
		})
	}
	s.run()
	for i := range s.ended {
		if r := &s.ended[i]; r.Lookups == request.NewLookups(keyspec.Found{Hits: 1}) {
			r.Lookups = 0 // says the same of a read, and a flight may leave it so
		}
	}
	slices.SortFunc(s.ended, func(a, b request.Request) int {
		return cmp.Or(cmp.Compare(a.Stream, b.Stream), cmp.Compare(a.Seq, b.Seq))
	})
	return s.ended, s.core.sent
}

// TestBundlesEndAsFlights runs the same load with bundles and with separate
// requests. Each request must have the same outcome at the same time.
func TestBundlesEndAsFlights(t *testing.T) {
	t.Parallel()
	statuses := map[request.Status]int{}
	rejected := 0
	for seed := range uint64(24) {
		nodes := 1 + 2*int(seed%2)
		want, sent := play(t, seed, nodes, false)
		got, alsoSent := play(t, seed, nodes, true)
		if len(want) != 500 || len(got) != len(want) || sent != alsoSent {
			t.Fatalf("seed %d: ended %d as flights, %d as bundles; sent %d and %d; want 500 ended and equal counts", seed, len(want), len(got), sent, alsoSent)
		}
		for i := range want {
			if !reflect.DeepEqual(want[i], got[i]) {
				t.Fatalf("seed %d: outcomes differ:\nflight %+v\nbundle %+v", seed, want[i], got[i])
			}
			statuses[got[i].Status]++
			if got[i].Err == request.ClassForeign {
				rejected++
			}
		}
	}
	if rejected == 0 {
		t.Error("no reply failed its check")
	}
	for _, status := range []request.Status{request.OK, request.Miss, request.Failed, request.Unknown} {
		if statuses[status] == 0 {
			t.Errorf("statuses %v, want at least one %v", statuses, status)
		}
	}
}
