package truth

import (
	"context"
	"io"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/resp"
)

// The limits of a connection through the proxy.
const (
	readBytes   = 4096
	maxInFlight = 1024 // commands without an answer; the proxy reads no more until one is answered
)

// errorText is the text of a planted error reply.
const errorText = "ERR planted fault"

// pending describes the answer to a command that was passed on.
type pending struct {
	at    time.Time // when it is due; the zero time means at once
	read  bool
	fails bool
}

// proxy stands before a real server, and holds its answers back until the plant
// says that they are due. A planted miss asks the server for a key that does not
// exist, so that the server's own counters agree with what clients see. Only GET
// and SET are delayed, and only from the first GET on: the preload is fast.
type proxy struct {
	tcp *tcpproxy.Proxy

	mu     sync.Mutex
	plant  plant
	origin time.Time // of the plant's clock; zero until the first GET
	outage *time.Timer
	late   []time.Duration // by how much the proxy missed the time of each answer
	seen   witnessed
}

// startProxy starts a proxy on a free port.
func startProxy(server string, b behaviour) (*proxy, error) {
	p := &proxy{plant: plant{behaviour: b}}
	p.mu.Lock() // the first connection may arrive before p.tcp is set
	defer p.mu.Unlock()
	var err error
	if p.tcp, err = tcpproxy.Listen(server, tcpproxy.Options{OnConnect: p.connect}); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *proxy) addr() string { return p.tcp.Addr() }

// close ends the proxy, and returns what it has seen. It may be called again.
func (p *proxy) close() witnessed {
	p.tcp.Close()
	if p.outage != nil {
		p.outage.Stop()
	}
	if len(p.late) > 0 {
		slices.Sort(p.late)
		p.seen.late = seconds(percentile(p.late, 0.99))
	}
	return p.seen
}

// connect installs the relays of a new connection, unless the outage is going on.
// The proxy keeps listening in an outage, so that no other program can take its port.
func (p *proxy) connect(_ context.Context, conn *tcpproxy.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Since(p.origin); !p.origin.IsZero() && p.plant.broken(now, now) {
		return false
	}
	due := make(chan pending, maxInFlight)
	conn.Requests = func(ctx context.Context, server io.Writer, client io.Reader) {
		p.passCommands(ctx, client, server, due)
	}
	conn.Replies = func(ctx context.Context, client io.Writer, server io.Reader) { p.passAnswers(ctx, server, client, due) }
	return true
}

// passCommands sends each command on at once, and queues the time of its answer.
func (p *proxy) passCommands(ctx context.Context, client io.Reader, server io.Writer, due chan<- pending) {
	var reader resp.CommandReader
	var args [][]byte
	var frame []byte
	size := func(buf []byte) (size int, err error) {
		args, size, err = reader.Next(buf, args[:0])
		return size, err
	}
	for range messages(client, size) {
		if len(args) == 0 {
			continue
		}
		answer, miss := p.schedule(strings.ToUpper(string(args[0])))
		if miss {
			args = [][]byte{args[0], []byte("a key that nobody writes")}
		}
		frame = resp.AppendCommand(frame[:0], args...)
		if _, err := server.Write(frame); err != nil {
			return
		}
		select {
		case due <- answer:
		case <-ctx.Done():
			return
		}
	}
}

// schedule returns how a command that arrives now is answered, and whether it misses.
func (p *proxy) schedule(command string) (answer pending, miss bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if command == "GET" && p.origin.IsZero() {
		p.origin = time.Now()
		if p.plant.outage > 0 {
			p.outage = time.AfterFunc(p.plant.outageAt, p.tcp.Cut)
		}
	}
	if p.origin.IsZero() || command != "GET" && command != "SET" {
		return pending{}, false
	}
	answered, miss := p.plant.serve(time.Since(p.origin), command == "GET")
	return pending{p.origin.Add(answered), command == "GET", p.plant.fails()}, miss
}

// passAnswers sends each answer to the client when it is due.
func (p *proxy) passAnswers(ctx context.Context, server io.Reader, client io.Writer, due <-chan pending) {
	var reader resp.ReplyReader
	size := func(buf []byte) (size int, err error) {
		_, size, err = reader.Next(buf)
		return size, err
	}
	for answer := range messages(server, size) {
		select {
		case planned := <-due:
			p.await(planned, answer)
			if planned.fails {
				answer = []byte("-" + errorText + "\r\n")
			}
		case <-ctx.Done():
			return
		}
		if _, err := client.Write(answer); err != nil {
			return
		}
	}
}

// await sleeps until an answer is due. It notes the answer, and how late it woke.
func (p *proxy) await(planned pending, answer []byte) {
	if planned.at.IsZero() {
		return
	}
	time.Sleep(time.Until(planned.at))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.late = append(p.late, time.Since(planned.at))
	switch {
	case planned.fails:
		p.seen.errors++
	case planned.read:
		p.seen.reads++
		if string(answer) != "$-1\r\n" && string(answer) != "_\r\n" {
			p.seen.hits++
		}
	}
}

// messages yields the messages of a connection until it ends or one is invalid.
// size returns the length of the first message in a buffer, or 0 if that is not
// complete.
func messages(from io.Reader, size func([]byte) (int, error)) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var buf []byte
		for {
			buf = slices.Grow(buf, readBytes)
			read, err := from.Read(buf[len(buf):cap(buf)])
			if err != nil {
				return
			}
			buf = buf[:len(buf)+read]
			for len(buf) > 0 {
				n, err := size(buf)
				if err != nil || n > 0 && !yield(buf[:n]) {
					return
				}
				if n == 0 {
					break
				}
				buf = slices.Delete(buf, 0, n)
			}
		}
	}
}
