package server

import (
	"bytes"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"slotbench/server/internal/command"
)

// A web page can make a visitor's browser send an HTTP request to a Redis
// server on the visitor's machine, with commands in the request's body. As in
// Redis, the connection is closed at the line "Host:", which every request has
// before its body.

var (
	errHTTP        = errors.New("the client speaks HTTP")
	errRequestLine = errors.New("the client speaks HTTP, and is served") // the handler set by OnHTTP will serve this client
)

// speaksHTTP reports whether the name of an unknown command shows that the
// client is sending an HTTP request.
func speaksHTTP(name []byte) bool {
	return len(name) == 4 && bytes.EqualFold(name, []byte("post")) || len(name) == 5 && bytes.EqualFold(name, []byte("host:"))
}

// httpLinger is how long the server reads and discards the client's
// data before it closes the connection. If it closed the connection at once, a
// client that is still writing would get a reset.
const httpLinger = 250 * time.Millisecond

// httpLogMillis is the minimum interval between log lines about HTTP clients.
const httpLogMillis = 60_000

// refuseHTTP ignores a connection's further input, and soon closes the
// connection without an answer.
func (l *loop) refuseHTTP(c *conn) {
	s, now := l.server, l.nowMillis()
	if last := s.httpLogged.Load(); now-last >= httpLogMillis && s.httpLogged.CompareAndSwap(last, now) {
		s.log.Warn("closing a connection that speaks HTTP: a web page may be trying to send commands to this server",
			"addr", c.client.Addr)
	}
	c.ignored = true
	c.timer = time.AfterFunc(httpLinger, func() { c.post((*loop).close) })
}

// If OnHTTP was called, HTTP clients can use the same port as Redis clients. The
// first line shows which protocol a client speaks: an HTTP request begins with
// a method, a path and a version. "GET /path" alone is a Redis command.

// OnHTTP sets a function that serves the connections of HTTP clients. Without
// such a function, the server closes these connections. Call OnHTTP before Run.
func (s *Server) OnHTTP(serve func(net.Conn)) { s.serveHTTP = serve }

// httpMethods holds the words with which an HTTP request can begin.
var httpMethods = []string{"GET", "POST", "DELETE", "PUT", "PATCH", "HEAD", "OPTIONS"}

// isRequestLine reports whether the words of a line are the first line of an
// HTTP request.
func isRequestLine(words [][]byte) bool {
	return len(words) == 3 && bytes.HasPrefix(words[2], []byte("HTTP/1.")) && bytes.HasPrefix(words[1], []byte("/")) &&
		slices.Contains(httpMethods, string(words[0]))
}

// passHTTP passes a connection to the HTTP server. The request begins at
// c.turn[from].
func (l *loop) passHTTP(c *conn, from int) {
	near, far := net.Pipe()
	w := &webClient{client: &c.client, pipe: near}
	w.more.L = &w.mu
	c.client.Intake, c.rest = w, c.turn[from:]
	l.again(c) // the whole request may have arrived already
	l.server.detached.Go(w.passInput)
	l.server.detached.Go(w.passOutput)
	l.server.serveHTTP(far)
}

// webClient passes data between an event loop and the HTTP server, which needs
// a net.Conn. It is the Intake of the connection. The loop reads no more input
// until the HTTP server has consumed what was already received.
type webClient struct {
	client *command.Client
	pipe   net.Conn // the HTTP server has the other end

	room [readBytes]byte // only the event loop uses it

	mu    sync.Mutex
	more  sync.Cond
	input []byte // received data that the HTTP server has not read yet
	gone  bool   // the client or the HTTP server has closed the connection
}

// Room returns the buffer for the connection's next input.
func (w *webClient) Room() []byte { return w.room[:] }

// Take accepts the n bytes of input that were read into the buffer from Room.
// The loop pauses until the HTTP server has read them.
func (w *webClient) Take(n int) (more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.input = append(w.input, w.room[:n]...)
	w.more.Signal()
	return false
}

// Over reports whether the connection must be closed, since the HTTP server has
// closed its end.
func (w *webClient) Over() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.gone
}

// Leave is called when the client's connection is closed.
func (w *webClient) Leave() { w.end() }

func (w *webClient) end() {
	w.mu.Lock()
	w.gone = true
	w.more.Signal()
	w.mu.Unlock()
	_ = w.pipe.Close() // Close never fails here
}

// passInput passes the client's input to the HTTP server until the connection
// ends.
func (w *webClient) passInput() {
	for {
		w.mu.Lock()
		for len(w.input) == 0 && !w.gone {
			w.more.Wait()
		}
		input, gone := w.input, w.gone
		w.input = nil
		w.mu.Unlock()
		if gone {
			return
		}
		if _, err := w.pipe.Write(input); err != nil {
			return // passOutput ends the connection
		}
		w.client.Resume()
	}
}

// passOutput sends the HTTP server's responses to the client, until the HTTP
// server closes its end.
func (w *webClient) passOutput() {
	_, _ = io.Copy(pushWriter{w.client}, w.pipe)
	w.end()
	w.client.Resume() // makes the loop close the connection
}

// pushWriter is an io.Writer that sends all data to a client.
type pushWriter struct{ client *command.Client }

func (p pushWriter) Write(data []byte) (int, error) {
	p.client.Push(bytes.Clone(data)) // copy the data, since Push keeps its argument
	return len(data), nil
}
