package node

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// sequenceWriter is a client that appends 1, 2, 3 and so on to a list, each
// number in its own transaction. The transaction also stores the number in a
// second key.
type sequenceWriter struct {
	name      string
	sent      int
	acked     []time.Time // for each number, the time at which it was acknowledged
	pipelined int
}

// write sends transactions until the server has ended. It calls answered after
// each acknowledged number.
func (w *sequenceWriter) write(addr string, answered func()) {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer conn.Close()
	in := bufio.NewReader(conn)
	for {
		var frames []byte
		for range w.pipelined {
			w.sent++
			n := strconv.Itoa(w.sent)
			for _, args := range [][]string{{"MULTI"}, {"RPUSH", w.name, n}, {"SET", "last:" + w.name, n}, {"EXEC"}} {
				frames = resp.AppendCommand(frames, args...)
			}
		}
		if _, err := conn.Write(frames); err != nil {
			return
		}
		for range w.pipelined {
			for _, want := range []string{"+OK", "+QUEUED", "+QUEUED", "*2", ":" + strconv.Itoa(len(w.acked)+1), "+OK"} {
				if line, err := in.ReadString('\n'); err != nil {
					return
				} else if line != want+"\r\n" {
					panic(fmt.Sprintf("%s: the answer is %q, want %q", w.name, line, want))
				}
			}
			w.acked = append(w.acked, time.Now())
			answered()
		}
	}
}

// check compares the stored numbers with the acknowledged ones after a kill. If
// an acknowledged number is missing, the time between its acknowledgement and
// the kill must be at most lossWindow. The next write continues after the last
// stored number.
func (w *sequenceWriter) check(t *testing.T, c *peer.Conn, killed time.Time, lossWindow time.Duration) {
	t.Helper()
	stored, _ := strconv.Atoi(c.Text("LLEN", w.name))
	if last := c.Text("GET", "last:"+w.name); stored > 0 && last != strconv.Itoa(stored) {
		t.Errorf("%s: a transaction was stored in part: the list has %d numbers, but the second key holds %s", w.name, stored, last)
	}
	if stored > w.sent {
		t.Errorf("%s: %d numbers are stored, but only %d were sent", w.name, stored, w.sent)
	}
	if stored < len(w.acked) && killed.Sub(w.acked[stored]) > lossWindow {
		t.Errorf("%s: number %d was lost although it was acknowledged %v before the kill (%d acknowledged in all)", w.name, stored+1, killed.Sub(w.acked[stored]), len(w.acked))
	}
	for len(w.acked) < stored {
		w.acked = append(w.acked, killed)
	}
	w.sent, w.acked = stored, w.acked[:stored]
}

// killsPerPolicy is the number of kills for each value of appendfsync.
// scripts/trials crash sets CRASH_KILLS to raise it.
const killsPerPolicy = 3

// TestKilledNodes kills a node again and again: under load, during a rewrite,
// or while it loads its data. After each restart, the node must have all
// acknowledged changes, and no transaction may be stored in part.
func TestKilledNodes(t *testing.T) {
	testkit.Long(t)
	kills, _ := strconv.Atoi(os.Getenv("CRASH_KILLS"))
	if kills == 0 {
		kills = killsPerPolicy
	}
	for _, policy := range []struct {
		name       string
		lossWindow time.Duration // changes may be lost if they were acknowledged at most this long before the kill
	}{{"always", 0}, {"everysec", 2 * time.Second}} {
		t.Run(policy.name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(kills), 99))
			dir := t.TempDir()
			args := []string{"--dir", dir, "--appendonly", "yes", "--appendfsync", policy.name, "--bind", "127.0.0.1"}
			args = append(args, "--io-threads", "2", "--io-threads-always-active", "yes")
			args = append(args, peer.LoopArgs()...)
			var writers []*sequenceWriter
			for i := range max(6, peer.Loops()) {
				writers = append(writers, &sequenceWriter{name: fmt.Sprint("list", i), pipelined: 1 + 7*(i%2)})
			}
			killed := time.Now()
			for round := range kills + 1 {
				cmd, addr, _ := startChild(t, args...)
				if random.IntN(5) == 0 && round < kills { // kill the node while it loads its data
					kill(cmd)
					killed = time.Now()
					continue
				}
				c := dialLoaded(t, addr)
				if want := fmt.Sprintf("active_event_loops:%d\r\n", cmp.Or(peer.Loops(), 2)); !strings.Contains(c.Text("INFO", "server"), want) {
					t.Fatalf("INFO lacks %q", want)
				}
				for _, w := range writers {
					w.check(t, c, killed, policy.lossWindow)
				}
				if t.Failed() || round == kills {
					for _, w := range writers {
						w.checkOrder(t, c)
					}
					kill(cmd)
					return
				}
				killed = killUnderLoad(cmd, addr, writers, int64(random.IntN(3000)), random.IntN(2) == 0)
			}
		})
	}
}

// killUnderLoad kills a node after the given number of acknowledgements, and
// returns the time of the kill. If rewrite is true, it sends BGREWRITEAOF
// halfway through.
func killUnderLoad(cmd *exec.Cmd, addr string, writers []*sequenceWriter, answers int64, rewrite bool) (killed time.Time) {
	var acked atomic.Int64
	var working sync.WaitGroup
	end := sync.OnceFunc(func() { killed = time.Now(); kill(cmd) })
	for _, w := range writers {
		working.Go(func() {
			w.write(addr, func() {
				switch n := acked.Add(1); {
				case n == answers/2 && rewrite:
					working.Go(func() { askOnce(addr, "BGREWRITEAOF") })
				case n >= answers:
					end()
				}
			})
		})
	}
	working.Wait()
	return killed
}

// askOnce sends a command, and ignores errors, since the node may have ended.
func askOnce(addr string, args ...string) {
	if conn, err := net.Dial("tcp", addr); err == nil {
		_, _ = conn.Write(resp.AppendCommand(nil, args...))
		_, _ = bufio.NewReader(conn).ReadString('\n')
		_ = conn.Close()
	}
}

func kill(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

// checkOrder checks that the list holds all numbers in the right order.
func (w *sequenceWriter) checkOrder(t *testing.T, c *peer.Conn) {
	t.Helper()
	for i, e := range c.Value("LRANGE", w.name, "0", "-1").Elems {
		if e.Text != strconv.Itoa(i+1) {
			t.Errorf("%s: number %s is out of order at position %d", w.name, e.Text, i+1)
			return
		}
	}
}

// TestFullDisk limits the size of a node's files, which has the same effect as
// a full disk. With appendfsync always, the node must exit, and must not
// acknowledge changes that it has not stored. With everysec, it must refuse
// writes until a rewrite has made the file smaller.
func TestFullDisk(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash is needed to set the file size limit")
	}
	start := func(t *testing.T, dir, policy string) (*exec.Cmd, string) {
		const limitKiB = 64
		binary := filepath.Join(t.TempDir(), "limited")
		script := fmt.Sprintf("#!/usr/bin/env bash\nulimit -f %d\nexec %q \"$@\"\n", limitKiB, os.Args[0])
		if err := os.WriteFile(binary, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		self := os.Args[0]
		os.Args[0] = binary
		defer func() { os.Args[0] = self }()
		cmd, addr, _ := startChild(t, "--dir", dir, "--appendonly", "yes", "--appendfsync", policy, "--bind", "127.0.0.1", "--enable-debug-command", "yes")
		return cmd, addr
	}
	t.Run("always", func(t *testing.T) {
		dir := t.TempDir()
		cmd, addr := start(t, dir, "always")
		dialLoaded(t, addr)
		w := &sequenceWriter{name: "list", pipelined: 20}
		w.write(addr, func() {})
		if err := cmd.Wait(); err == nil || len(w.acked) == 0 {
			t.Errorf("the node exited with %v after %d acknowledgements; want an error after at least one", err, len(w.acked))
		}
		w.check(t, dialLoaded(t, startNode(t, withAOF(dir))), time.Now(), 0)
	})
	t.Run("everysec", func(t *testing.T) {
		dir := t.TempDir()
		cmd, addr := start(t, dir, "everysec")
		c := dialLoaded(t, addr)
		text := strings.Repeat("x", 1000)
		refused := ""
		for n := 0; refused == ""; n++ {
			if answer := string(c.Do("SET", "key", text+strconv.Itoa(n))); answer[0] == '-' {
				refused = answer
			}
		}
		if !strings.HasPrefix(refused, "-MISCONF Errors writing to the AOF file: File too large") {
			t.Errorf("SET = %q, want MISCONF with File too large", refused)
		}
		info := c.Text("INFO", "persistence")
		if !strings.Contains(info, "aof_last_write_status:err") || !strings.Contains(info, "aof_last_write_error:") {
			t.Errorf("INFO does not report the failed write:\n%s", info)
		}
		want := digest(c)
		c.Text("BGREWRITEAOF")
		for strings.HasPrefix(string(c.Do("SET", "other", "value")), "-MISCONF") {
		}
		c.Text("DEL", "other")
		if got := digest(c); got != want {
			t.Errorf("after the rewrite the node has %s, want %s", got, want)
		}
		kill(cmd)
		if got := digest(dialLoaded(t, startNode(t, withAOF(dir)))); got != want {
			t.Errorf("after a restart the node has %s, want %s", got, want)
		}
	})
}
