package wire

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// serveFixed starts a server that allocates nothing for a request. It sends the replies in
// turn, one for every requestBytes that it receives.
func serveFixed(t *testing.T, requestBytes int, replies ...[]byte) targets.Access {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	serve := func(conn net.Conn) {
		defer conn.Close()
		in := make([]byte, requestBytes)
		for turn := 0; ; turn++ {
			if _, err := io.ReadFull(conn, in); err != nil {
				return
			}
			_, _ = conn.Write(replies[turn%len(replies)]) // after an error, the next read fails too
		}
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serving.Go(func() { serve(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	return targets.Access{Addrs: []string{listener.Addr().String()}}
}

// byteSink adds up the sizes of the replies.
type byteSink struct{ bytes int }

func (s *byteSink) Record(_ int, r *request.Request) { s.bytes += int(r.BytesIn) }

func TestLongMessagesMakeNoGarbage(t *testing.T) {
	testkit.NoRace(t, "it empties sync.Pool at random, which allocates")
	const clients, each = 3, 100
	value := strings.Repeat("v", 200_000)
	frame := resp.AppendCommand(nil, "SET", "k", value)
	bulk := resp.AppendBulk(nil, value)
	array := resp.AppendCommand(nil, slices.Repeat([]string{value[:100]}, 3000)...)
	for _, portable := range []bool{false, true} {
		d := drive(t, serveFixed(t, len(frame), bulk, array), nil, Options{Timeout: testkit.Timeout, Portable: portable})
		var before, after runtime.MemStats
		var sink byteSink
		for range 2 { // the first phase makes the buffers
			sink = byteSink{}
			load := request.Load{Connections: clients, Pipeline: 1, DrainNanos: int64(testkit.Timeout), Sink: &sink}
			for range clients {
				load.Streams = append(load.Streams, request.Stream{Source: &cannedSource{frame, each}})
			}
			runtime.ReadMemStats(&before)
			if _, err := d.Run(t.Context(), load); err != nil {
				t.Fatal(err)
			}
			runtime.ReadMemStats(&after)
		}
		if want := clients * each / 2 * (len(bulk) + len(array)); sink.bytes != want {
			t.Errorf("portable %v: %d bytes of replies, want %d", portable, sink.bytes, want)
		}
		// Some buffers are new if more replies overlap than in the first phase.
		if allocated := int(after.TotalAlloc - before.TotalAlloc); allocated > sink.bytes/10 {
			t.Errorf("portable %v: %d bytes were allocated for %d bytes of replies", portable, allocated, sink.bytes)
		}
	}
}

// echoSource sends ECHO with random texts of mixed sizes, and checks their replies.
type echoSource struct {
	random *rand.ChaCha8
	left   int
}

var echoForm = request.Form{Answers: 1, Check: func(r *request.Request, reply []byte) string {
	if !bytes.HasSuffix(r.Frame, reply) {
		return "another text"
	}
	return ""
}}

func (s *echoSource) Next(r *request.Request) bool {
	sizes := []int{10, 20_000, keptRestBytes, 100_000, 300_000}
	text := make([]byte, sizes[rand.New(s.random).IntN(len(sizes))])
	_, _ = s.random.Read(text)
	r.Frame, r.Form = resp.AppendCommand(r.Frame[:0], "ECHO", string(text)), &echoForm
	s.left--
	return s.left >= 0
}

func TestRepliesOfMixedSizesStayWhole(t *testing.T) {
	const clients, each = 5, 18
	server := serveScript(t, func(_ map[string]string, command []string) ([]byte, bool) {
		return resp.AppendBulk(nil, command[1]), false
	})
	load := request.Load{Connections: clients, Pipeline: 3, DrainNanos: int64(testkit.Timeout)}
	for i := range clients {
		load.Streams = append(load.Streams, request.Stream{Source: &echoSource{rand.NewChaCha8([32]byte{byte(i)}), each}})
	}
	sink, _ := run(t, drive(t, server.access(), nil, Options{Timeout: testkit.Timeout}), load)
	if got := sink.statuses(); got[request.OK] != clients*each {
		t.Errorf("statuses %v, want %d OK", got, clients*each)
	}
}
