package main

import (
	"context"
	"iter"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trial"
)

// The limits of a connection through the proxy.
const (
	readBytes   = 4096
	maxInFlight = 1024 // commands without an answer; the proxy reads no more until one is answered
)

// proxy stands before a real server, and holds its answers back until the plant
// says that they are due. A planted miss asks the server for a key that does not
// exist, so that the server's own counters agree with what clients see. Only GET
// and SET are delayed, and only from the first GET on: the preload is fast.
type proxy struct {
	listener net.Listener
	server   string
	end      context.CancelFunc
	running  sync.WaitGroup

	mu     sync.Mutex
	plant  plant
	origin time.Time // of the plant's clock; zero until the first GET
	conns  map[net.Conn]bool
	outage *time.Timer
	late   []time.Duration // by how much the proxy missed the time of each answer
}

// startProxy starts a proxy on a free port.
func startProxy(ctx context.Context, server string, b behaviour) (*proxy, error) {
	listener, err := net.Listen("tcp", net.JoinHostPort(trial.Host, "0"))
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(ctx)
	p := &proxy{listener: listener, server: server, end: end, plant: plant{behaviour: b}, conns: map[net.Conn]bool{}}
	p.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() { p.relay(ctx, client) })
		}
	})
	return p, nil
}

func (p *proxy) addr() string { return p.listener.Addr().String() }

// close ends the proxy, and returns the p99 of its own delay.
func (p *proxy) close() (late time.Duration) {
	_ = p.listener.Close()
	p.end()
	p.running.Wait()
	if p.outage != nil {
		p.outage.Stop()
	}
	if len(p.late) == 0 {
		return 0
	}
	slices.Sort(p.late)
	return seconds(percentile(p.late, 0.99))
}

// admit registers a connection, unless the outage is going on. The proxy keeps
// listening in an outage, so that no other program can take its port.
func (p *proxy) admit(client net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Since(p.origin); !p.origin.IsZero() && p.plant.broken(now, now) {
		return false
	}
	p.conns[client] = true
	return true
}

func (p *proxy) forget(client net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, client)
}

// breakAll begins the outage.
func (p *proxy) breakAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for client := range p.conns {
		_ = client.Close()
	}
}

// relay serves a client until one side closes its connection.
func (p *proxy) relay(ctx context.Context, client net.Conn) {
	defer client.Close()
	if !p.admit(client) {
		return
	}
	defer p.forget(client)
	server, err := net.Dial("tcp", p.server)
	if err != nil {
		return
	}
	ctx, end := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() {
		_ = client.Close()
		_ = server.Close()
	})
	due := make(chan time.Time, maxInFlight)
	p.running.Go(func() {
		defer end()
		p.passCommands(ctx, client, server, due)
	})
	defer end()
	p.passAnswers(ctx, server, client, due)
}

// passCommands sends each command on at once, and queues the time of its answer.
func (p *proxy) passCommands(ctx context.Context, client, server net.Conn, due chan<- time.Time) {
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
		at, miss := p.schedule(strings.ToUpper(string(args[0])))
		if miss {
			args = [][]byte{args[0], []byte("a key that nobody writes")}
		}
		frame = resp.AppendCommand(frame[:0], args...)
		if _, err := server.Write(frame); err != nil {
			return
		}
		select {
		case due <- at:
		case <-ctx.Done():
			return
		}
	}
}

// schedule returns when a command that arrives now is answered, and whether it
// misses. The zero time means at once.
func (p *proxy) schedule(command string) (at time.Time, miss bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if command == "GET" && p.origin.IsZero() {
		p.origin = time.Now()
		if p.plant.outage > 0 {
			p.outage = time.AfterFunc(p.plant.outageAt, p.breakAll)
		}
	}
	if p.origin.IsZero() || command != "GET" && command != "SET" {
		return time.Time{}, false
	}
	answered, miss := p.plant.serve(time.Since(p.origin), command == "GET")
	return p.origin.Add(answered), miss
}

// passAnswers sends each answer to the client when it is due.
func (p *proxy) passAnswers(ctx context.Context, server, client net.Conn, due <-chan time.Time) {
	var reader resp.ReplyReader
	size := func(buf []byte) (size int, err error) {
		_, size, err = reader.Next(buf)
		return size, err
	}
	for answer := range messages(server, size) {
		select {
		case at := <-due:
			p.await(at)
		case <-ctx.Done():
			return
		}
		if _, err := client.Write(answer); err != nil {
			return
		}
	}
}

// await sleeps until an answer is due, and notes how late it woke.
func (p *proxy) await(at time.Time) {
	if at.IsZero() {
		return
	}
	time.Sleep(time.Until(at))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.late = append(p.late, time.Since(at))
}

// messages yields the messages of a connection until it ends or one is invalid.
// size returns the length of the first message in a buffer, or 0 if that is not
// complete.
func messages(from net.Conn, size func([]byte) (int, error)) iter.Seq[[]byte] {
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
