package launch

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strconv"
	"testing"
	"time"
)

const host = "127.0.0.1"

// echoServer answers every line with its own name and the line.
type echoServer struct {
	*Proxy
	name string
	got  chan string // received lines
}

func newNetwork(t *testing.T) *Network {
	t.Helper()
	n, err := NewNetwork(host)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(n.Close)
	return n
}

func (s *echoServer) addr() string { return net.JoinHostPort(host, strconv.Itoa(s.Port)) }

func newServer(t *testing.T, n *Network, name string) *echoServer {
	t.Helper()
	p, err := n.Add()
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	s := &echoServer{p, name, make(chan string, 16)}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					s.got <- lines.Text()
					fmt.Fprintf(conn, "%s %s\n", name, lines.Text())
				}
			}()
		}
	}()
	p.Open(listener.Addr().(*net.TCPAddr).Port)
	return s
}

// lineClient is a connection to a server, opened from a given source address.
type lineClient struct {
	t     *testing.T
	conn  net.Conn
	lines *bufio.Reader
}

func connect(t *testing.T, from string, to *echoServer) *lineClient {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn, err := dialer.Dial("tcp", to.addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &lineClient{t, conn, bufio.NewReader(conn)}
}

func (k *lineClient) send(line string) {
	k.t.Helper()
	if _, err := fmt.Fprintln(k.conn, line); err != nil {
		k.t.Fatal(err)
	}
}

func (k *lineClient) expect(want string) {
	k.t.Helper()
	if line, err := k.lines.ReadString('\n'); err != nil || line != want+"\n" {
		k.t.Fatalf("received %q, %v; want %q", line, err, want)
	}
}

// TestCut checks that Cut delays only the data between servers on different
// sides, on existing and on new connections. Heal must deliver the data.
func TestCut(t *testing.T) {
	n := newNetwork(t)
	a, b, c := newServer(t, n, "a"), newServer(t, n, "b"), newServer(t, n, "c")
	old := connect(t, a.Source, b)
	old.send("before")
	old.expect("b before")
	<-b.got

	if err := n.Cut([]string{a.addr()}); err != nil {
		t.Fatal(err)
	}
	if !n.IsCut() || !n.Apart(a.addr(), b.addr()) || n.Apart(b.addr(), c.addr()) {
		t.Error("after Cut, IsCut or Apart does not report the requested partition")
	}
	old.send("held")
	fresh := connect(t, a.Source, b)
	fresh.send("fresh")
	for _, free := range []*lineClient{connect(t, c.Source, b), connect(t, host, b), connect(t, host, b)} {
		free.send("through")
		free.expect("b through")
		if got := <-b.got; got != "through" {
			t.Fatalf("b got %q across the cut", got)
		}
	}
	select {
	case got := <-b.got:
		t.Fatalf("b got %q across the cut", got)
	default:
	}
	n.Heal()
	old.expect("b held")
	fresh.expect("b fresh")
	if n.IsCut() || n.Apart(a.addr(), b.addr()) {
		t.Error("the network is still partitioned after Heal")
	}
	if err := n.Cut([]string{"127.0.0.1:1"}); err == nil {
		t.Error("Cut accepted an unknown server, want an error")
	}
}

// TestCutAgain checks that a second Cut replaces the first.
func TestCutAgain(t *testing.T) {
	n := newNetwork(t)
	a, b, c := newServer(t, n, "a"), newServer(t, n, "b"), newServer(t, n, "c")
	if err := n.Cut([]string{a.addr()}); err != nil {
		t.Fatal(err)
	}
	toB := connect(t, a.Source, b)
	toB.send("held")
	if err := n.Cut([]string{c.addr()}); err != nil {
		t.Fatal(err)
	}
	toB.expect("b held")
}

// TestCloseWhileCut checks that Close ends connections whose data is being
// delayed.
func TestCloseWhileCut(t *testing.T) {
	n := newNetwork(t)
	a, b := newServer(t, n, "a"), newServer(t, n, "b")
	if err := n.Cut([]string{a.addr()}); err != nil {
		t.Fatal(err)
	}
	held := connect(t, a.Source, b)
	held.send("held")
	n.Close()
	if line, err := held.lines.ReadString('\n'); err == nil {
		t.Errorf("received %q after Close, want an error", line)
	}
	if _, err := n.Add(); err == nil {
		t.Error("Add succeeded on a closed Network, want an error")
	}
}

func TestReach(t *testing.T) {
	n := newNetwork(t)
	a := newServer(t, n, "a")
	direct, err := net.Dial("tcp", n.Reach(a.addr()))
	if err != nil {
		t.Fatal(err)
	}
	defer direct.Close()
	if n.Reach(a.addr()) == a.addr() || n.Reach("10.0.0.1:1") != "10.0.0.1:1" {
		t.Errorf("Reach(%s) = %s, want a different address; Reach of an outside address = %s, want it unchanged", a.addr(), n.Reach(a.addr()), n.Reach("10.0.0.1:1"))
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cost, err := n.Cost(ctx)
	if err != nil || cost.Direct <= 0 || cost.Proxied <= 0 {
		t.Errorf("Cost = %+v, %v; want two positive durations", cost, err)
	}
}
