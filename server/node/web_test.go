package node

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/server"
)

// startWeb starts a node that passes HTTP requests to handler. It returns the
// node's address.
func startWeb(t *testing.T, handler http.Handler) string {
	config := server.DefaultConfig(2)
	config.Bind, config.Port, config.Dir = []string{"127.0.0.1"}, 0, t.TempDir()
	var log testLog
	n := newNode(t, Config{Server: config, Slots: slot.DefaultCount, Log: log.logger()})
	n.serveWeb(handler)
	peer.Run(t, n.Run)
	return n.Addr()
}

// TestHTTPClients sends HTTP requests and Redis commands to the same port.
func TestHTTPClients(t *testing.T) {
	large := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	addr := startWeb(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		fmt.Fprintf(w, "%s %s %d ", r.Method, r.URL, len(body))
		if r.URL.Path == "/large" {
			_, _ = w.Write(large)
		}
	}))
	client := &http.Client{Transport: new(http.Transport)}
	defer client.CloseIdleConnections()
	for range 3 { // the later requests reuse the connection
		for _, test := range []struct{ method, path, body, want string }{
			{"GET", "/v1/x?y=z%20z", "", "GET /v1/x?y=z%20z 0 "},
			{"POST", "/small", "SET a by-a-page\r\n", "POST /small 17 "},
			{"PUT", "/large", string(large), "PUT /large 1048576 " + string(large)},
		} {
			request, err := http.NewRequest(test.method, "http://"+addr+test.path, strings.NewReader(test.body))
			if err != nil {
				t.Fatal(err)
			}
			response, err := client.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(response.Body)
			response.Body.Close()
			if err != nil || string(got) != test.want {
				t.Errorf("%s %s: unexpected response %.80q (%d bytes), %v", test.method, test.path, got, len(got), err)
			}
		}
	}
	c := dial(t, addr)
	c.expect("GET a", "$-1\r\n")
	c.expect("GET /v1/x", "$-1\r\n")
	c.expect("SET /v1/x HTTP/1.1", "+OK\r\n")
	c.expect("GET /v1/x", bulk("HTTP/1.1"))
}

// TestHTTPClientsLeave closes connections in the middle of a request, and while
// the handler is still running. The node must be able to shut down while a
// request is still incomplete.
func TestHTTPClientsLeave(t *testing.T) {
	left := make(chan struct{})
	addr := startWeb(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err == nil { // the whole request has arrived
			<-r.Context().Done()
			close(left)
		}
	}))
	for _, begun := range []string{"GET / HTTP/1.1\r\nHost:", "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc"} {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(c, begun); err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: a\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	c.Close()
	<-left
	open, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { open.Close() })
	if _, err := io.WriteString(open, "GET / HTTP/1.1\r\nHost:"); err != nil {
		t.Fatal(err)
	}
}

// TestHTTPAnswersArriveWhole sends many requests, each on its own connection.
// The server closes the connection after its answer, which must still arrive
// completely.
func TestHTTPAnswersArriveWhole(t *testing.T) {
	addr := startWeb(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "whole") }))
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	var running sync.WaitGroup
	for range 8 {
		running.Go(func() {
			for range fewer(100) {
				response, err := client.Get("http://" + addr)
				if err != nil {
					t.Error(err)
					return
				}
				got, err := io.ReadAll(response.Body)
				response.Body.Close()
				if err != nil || string(got) != "whole" {
					t.Errorf("body = %q, %v; want %q", got, err, "whole")
					return
				}
			}
		})
	}
	running.Wait()
}
