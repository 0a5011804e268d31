package main

import (
	"io"
	"net"
	"sync"
)

// link forwards connections to a server. Its cut method closes them all, so that
// the bytes in transit are lost, as in a network failure.
type link struct {
	net.Listener
	to string

	mu   sync.Mutex
	open []net.Conn // the connections since the last cut
}

func newLink(to string) (*link, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	k := &link{Listener: l, to: to}
	go k.serve()
	return k, nil
}

// serve accepts connections until the listener is closed.
func (k *link) serve() {
	for {
		from, err := k.Accept()
		if err != nil {
			return
		}
		to, err := net.Dial("tcp", k.to)
		if err != nil {
			_ = from.Close()
			continue
		}
		k.mu.Lock()
		k.open = append(k.open, from, to)
		k.mu.Unlock()
		go forward(from, to)
		go forward(to, from)
	}
}

// forward copies bytes from one connection to the other. When one of them ends, it
// closes both.
func forward(from, to net.Conn) {
	_, _ = io.Copy(to, from)
	_ = from.Close()
	_ = to.Close()
}

// cut closes all connections.
func (k *link) cut() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.open {
		_ = c.Close()
	}
	k.open = nil
}
