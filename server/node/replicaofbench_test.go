package node

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/server"
)

// BenchmarkReplica sends b.N changes to a replica, and waits until the replica
// has acknowledged all of them. It compares a node with a real server.
func BenchmarkReplica(b *testing.B) {
	start := map[string]func(b *testing.B, primary net.Addr){
		"node": func(b *testing.B, primary net.Addr) {
			startNode(b, func(c *server.Config) {
				if err := c.SetParameter("replicaof", strings.Replace(primary.String(), ":", " ", 1)); err != nil {
					b.Fatal(err)
				}
			})
		},
		"redis-server": func(b *testing.B, primary net.Addr) {
			peer.Redis7.Start(b, "--replicaof", strings.Replace(primary.String(), ":", " ", 1))
		},
	}
	for _, name := range []string{"node", "redis-server"} {
		b.Run(name, func(b *testing.B) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				b.Fatal(err)
			}
			defer listener.Close()
			start[name](b, listener.Addr())
			conn, err := listener.Accept()
			if err != nil {
				b.Fatal(err)
			}
			defer conn.Close()
			feed(b, conn)
		})
	}
}

// feed plays the part of a primary without keys: it answers the replica's
// handshake, and sends the changes.
func feed(b *testing.B, conn net.Conn) {
	const empty = "REDIS0010\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	r := bufio.NewScanner(conn)
	awaits := func(word string) {
		for r.Scan() {
			if strings.Contains(r.Text(), word) {
				return
			}
		}
		b.Fatal("the replica closed the connection")
	}
	for _, step := range [][2]string{{"PING", "+PONG\r\n"}, {"listening-port", "+OK\r\n"}, {"psync2", "+OK\r\n"},
		{"PSYNC", fmt.Sprintf("+FULLRESYNC %040d 0\r\n$%d\r\n%s", 1, len(empty), empty)}} {
		awaits(step[0])
		if _, err := conn.Write([]byte(step[1])); err != nil {
			b.Fatal(err)
		}
	}
	awaits("ACK")
	random := rand.New(rand.NewPCG(1, 1))
	var batch []byte
	sent := 0
	b.ResetTimer()
	for i := range b.N {
		batch = resp.AppendCommand(batch, "SET", fmt.Sprintf("key:%012d", random.IntN(1_000_000)), "xxx")
		if i%64 < 63 && i+1 < b.N {
			continue
		}
		sent += len(batch)
		if _, err := conn.Write(batch); err != nil {
			b.Fatal(err)
		}
		batch = batch[:0]
	}
	ask := resp.AppendCommand(nil, "REPLCONF", "GETACK", "*")
	if _, err := conn.Write(ask); err != nil {
		b.Fatal(err)
	}
	for {
		awaits("ACK")
		r.Scan() // skip the line with the length
		r.Scan()
		var at int
		if _, err := fmt.Sscan(r.Text(), &at); err != nil {
			b.Fatal(err)
		}
		if at >= sent {
			return
		}
	}
}
