package keyset

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestMigratedKeysOfDragonflyCountOnce reads two nodes that both hold the keys of a
// slot. This happens if the slot was migrated, but no new configuration has
// ended the migration.
func TestMigratedKeysOfDragonflyCountOnce(t *testing.T) {
	t.Parallel()
	var listeners [2]net.Listener
	for i := range listeners {
		var err error
		if listeners[i], err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
		defer listeners[i].Close()
	}
	moved := int(slot.Of([]byte("moved")))
	nodes := ""
	for i, owned := range []string{fmt.Sprintf("0-%d", moved), fmt.Sprintf("%d-%d", moved+1, slot.DefaultCount-1)} {
		_, port, _ := net.SplitHostPort(listeners[i].Addr().String())
		nodes += fmt.Sprintf("node-%d 127.0.0.1:%s@%s master - 0 0 1 connected %s\n", i, port, port, owned)
	}
	for i, l := range listeners {
		go dragonflyNode{id: fmt.Sprint("node-", i), nodes: nodes, keyType: "string", keyBytes: 50}.serve(l)
	}
	s, err := Read(t.Context(), []string{"redis://" + listeners[0].Addr().String()}, Options{})
	if err != nil || s.Keys != 1 {
		t.Errorf("%d keys, %v; want 1 key, counted only on the slot's owner", s.Keys, err)
	}
}

// Dragonfly 2.2 reported 752 bytes for each of 5,000 streams that had raised its used_memory by 336 bytes each.
func TestStreamsOfDragonflyAreCorrected(t *testing.T) {
	t.Parallel()
	const reportedBytes = 752
	for keyType, want := range map[string][2]uint64{"stream": {336, 420}, "set": {reportedBytes, 820}} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		_, port, _ := net.SplitHostPort(l.Addr().String())
		nodes := fmt.Sprintf("node 127.0.0.1:%s@%s master - 0 0 1 connected 0-%d\n", port, port, slot.DefaultCount-1)
		go dragonflyNode{id: "node", nodes: nodes, keyType: keyType, keyBytes: reportedBytes}.serve(l)
		s, err := Read(t.Context(), []string{"redis://" + l.Addr().String()}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if s.Bytes < want[0] || s.Bytes > want[1] {
			t.Errorf("the %s has %d bytes, want %d to %d", keyType, s.Bytes, want[0], want[1])
		}
		if advice := s.ReplicationAdvice(); advice != "" {
			t.Errorf("got the advice %q, but Dragonfly refuses PSYNC", advice)
		}
	}
}

// dragonflyNode simulates a node with one key. It answers the commands that
// analyze sends.
type dragonflyNode struct {
	id, nodes string
	keyType   string
	keyBytes  int // as MEMORY USAGE reports them
}

func (n dragonflyNode) serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go n.answer(conn)
	}
}

func (n dragonflyNode) answer(conn net.Conn) {
	defer conn.Close()
	p := &protocol{in: bufio.NewReader(conn)}
	for {
		args, err := p.command()
		if err != nil {
			return
		}
		text := func(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }
		answer := "-ERR unknown command\r\n"
		switch name := strings.ToLower(string(args[0])); name {
		case "info":
			answer = text("redis_version:7.4.0\r\ndragonfly_version:df-v1.40.1\r\ndb0:keys=1,expires=0\r\n")
		case "cluster":
			if strings.EqualFold(string(args[1]), "nodes") {
				answer = text(n.nodes)
			}
		case "dflycluster":
			if strings.EqualFold(string(args[1]), "myid") {
				answer = text(n.id)
			}
		case "scan":
			answer = "*2\r\n$1\r\n0\r\n*1\r\n$5\r\nmoved\r\n"
		case "type":
			answer = "+" + n.keyType + "\r\n"
		case "strlen", "memory":
			answer = fmt.Sprintf(":%d\r\n", n.keyBytes)
		case "pttl":
			answer = ":-1\r\n"
		case "select":
			answer = "+OK\r\n"
		}
		if _, err := conn.Write([]byte(answer)); err != nil {
			return
		}
	}
}
