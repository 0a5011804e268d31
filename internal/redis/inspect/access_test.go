package inspect

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestWrongScheme checks that the error for a URL with the wrong scheme names
// the right one.
func TestWrongScheme(t *testing.T) {
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	go func() { // waits for complete lines, as redis-server does
		for {
			conn, err := plain.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					if lines.Text() == "PING" {
						_, _ = io.WriteString(conn, "+PONG\r\n")
					}
				}
			}()
		}
	}()
	encrypted := httptest.NewUnstartedServer(http.NotFoundHandler())
	encrypted.Config.ErrorLog = log.New(io.Discard, "", 0)
	encrypted.StartTLS()
	defer encrypted.Close()
	_, err = (Cluster{"rediss://" + plain.Addr().String(), Access{}}).Topology(context.Background())
	if err == nil || !strings.Contains(err.Error(), "speaks no TLS on this port: use redis://") {
		t.Error(err)
	}
	_, err = (Cluster{"redis://user:secret@" + strings.TrimPrefix(encrypted.URL, "https://"), Access{}}).Topology(context.Background())
	if err == nil || !strings.Contains(err.Error(), "speaks TLS on this port: use rediss://") || strings.Contains(err.Error(), "secret") {
		t.Error(err)
	}
}

// TestAccess reads a cluster that has its own certificates, and whose nodes
// announce addresses that cannot be reached. Access has an option for each of
// these problems.
func TestAccess(t *testing.T) {
	const announced = "127.9.9.9"
	web := httptest.NewTLSServer(http.NotFoundHandler()) // provides a certificate
	defer web.Close()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", web.TLS)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go answerNodes(conn, fmt.Sprintf(
				"a %[1]s:1@2 myself,master - 0 0 1 connected 0-8000\nb %[1]s:3@4 master - 0 0 2 connected 8001-16383\n", announced))
		}
	}()
	url := "rediss://" + listener.Addr().String()
	if _, err := (Cluster{url, Access{}}).Topology(context.Background()); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("with an untrusted certificate: got %v, want a certificate error", err)
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(web.Certificate())
	access := Access{TLS: &tls.Config{RootCAs: trusted}, Reach: func(addr string) string {
		if !strings.HasPrefix(addr, announced) {
			t.Errorf("Reach was called with %s, which no node announces", addr)
		}
		return listener.Addr().String()
	}}
	topology, err := (Cluster{url, access}).Topology(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if len(topology.Nodes) != 2 || topology.Nodes[1].Addr() != announced+":3" {
		t.Errorf("nodes %v, want both as announced", topology.Nodes)
	}
	if open, _, err := (Cluster{url, access}).OpenSlots(context.Background(), topology); err != nil || len(open) > 0 {
		t.Errorf("OpenSlots returned %v, %v; want no slots and no error", open, err)
	}
}

func TestUnreachableNodeIsAskedNothing(t *testing.T) {
	node := func(id string) slot.Node { return slot.Node{ID: id, Host: "127.0.0.1", Port: testkit.Port(t)} }
	owners := slot.Even(slot.DefaultCount, []slot.Node{node("of the URL"), node("unreachable")})
	owners.Nodes = append(owners.Nodes, node("without slots"))
	var asked [3]bool
	err := Cluster{URL: "redis://" + owners.Nodes[0].Addr()}.EachNode(t.Context(), owners, func(i int, _ redisclient.Options) error {
		asked[i] = true
		return nil
	})
	if asked != [3]bool{true, false, true} || err == nil || !strings.Contains(err.Error(), "--map "+owners.Nodes[1].Addr()) {
		t.Errorf("asked %v and got %v, want --map for the second node", asked, err)
	}
}

// answerNodes answers CLUSTER NODES on a connection, and refuses all other
// commands.
func answerNodes(conn net.Conn, nodes string) {
	defer conn.Close()
	var commands resp.CommandReader
	buf := make([]byte, 4096)
	for held := 0; ; {
		n, err := conn.Read(buf[held:])
		if err != nil {
			return
		}
		for held += n; ; {
			args, size, err := commands.Next(buf[:held], nil)
			if size == 0 || err != nil {
				break
			}
			answer := "-ERR unknown command\r\n"
			if len(args) == 2 && strings.EqualFold(string(args[1]), "NODES") {
				answer = fmt.Sprintf("$%d\r\n%s\r\n", len(nodes), nodes)
			}
			_, _ = io.WriteString(conn, answer)
			held = copy(buf, buf[size:held])
		}
	}
}
