package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes/scripted"
)

// loadedCluster is three real servers with 30 keys each.
type loadedCluster struct {
	peer.Cluster
	url  string
	keys []string // those of the first node come first
}

func startLoadedCluster(t *testing.T, server *peer.Server) *loadedCluster {
	options := []string{"--cluster-enabled", "yes"}
	if server != peer.Redis7 { // these must not mislead
		options = append(options, "--cluster-slot-stats-enabled", "yes")
	}
	var addrs []string
	for range 3 {
		addrs = append(addrs, server.Start(t, options...))
	}
	c := &loadedCluster{Cluster: peer.DialCluster(t, addrs...), url: "redis://" + addrs[0]}
	c.Form(peer.EvenSlots(3)...)
	for i := 0; len(c.keys) < 90; i++ {
		key, node := fmt.Sprint("k:", 1000+i), len(c.keys)/30
		if int(slot.Of([]byte(key)))*3/int(slot.DefaultCount) == node {
			c.Cluster[node].Text("SET", key, "value")
			c.keys = append(c.keys, key)
		}
	}
	return c
}

// get reads each key once, and those of the first node the given number of times. It asks every
// node, since only the owner executes the command.
func (c *loadedCluster) get(hot int) {
	var commands [][]string
	for _, key := range slices.Concat(slices.Repeat(c.keys[:30], hot), c.keys[30:]) {
		commands = append(commands, []string{"GET", key})
	}
	for _, node := range c.Cluster {
		node.Send(commands...)
		for range commands {
			node.Receive()
		}
	}
}

// skew returns the skew of get by the servers' own counts of commands.
func (c *loadedCluster) skew(hot int) float64 {
	var before []string
	for _, node := range c.Cluster {
		before = append(before, node.Text("INFO", "commandstats"))
	}
	c.get(hot)
	var most, all uint64
	for i, node := range c.Cluster {
		for _, command := range commandtime.Between("", before[i], node.Text("INFO", "commandstats"), 0, nil).Commands {
			if command.Name == "GET" {
				most = max(most, command.Calls)
				all += command.Calls
			}
		}
	}
	return 3 * float64(most) / float64(all)
}

// balance runs balance --by ops --apply, and calls load until that ends.
func (c *loadedCluster) balance(t *testing.T, load func()) (code int, output string) {
	args := []string{"balance", c.url, "--by", "ops", "--count-for", "900ms", "--tolerance", "5%",
		"--apply", "--max-latency", "off", "--log", filepath.Join(t.TempDir(), "log")}
	var stdout, stderr bytes.Buffer
	ended := make(chan int, 1)
	go func() { ended <- execute(args, os.Stdin, &stdout, &stderr) }()
	for load != nil && len(ended) == 0 && await.Pause(t.Context(), 5*time.Millisecond) == nil {
		load()
	}
	code = <-ended
	return code, stdout.String() + stderr.String()
}

// TestBalanceByRequests balances real servers whose totals differ from their load.
func TestBalanceByRequests(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		c := startLoadedCluster(t, server)
		for range 50 {
			c.get(1)
		}
		c.Cluster[2].Text("CONFIG", "RESETSTAT") // as on a promoted replica
		if code, output := c.balance(t, nil); code != exitFailed || !strings.Contains(output, "nothing was moved: ") || !strings.Contains(output, "show none") {
			t.Fatalf("without requests: exit %d: %s", code, output)
		}
		if code, output := c.balance(t, func() { c.get(1) }); code != exitOK || !strings.HasPrefix(output, "No slot") {
			t.Fatalf("with an even load: exit %d: %s", code, output)
		}
		const hot = 8
		before := c.skew(hot)
		code, output := c.balance(t, func() { c.get(hot) })
		if after := c.skew(hot); code != exitOK || before != 2.4 || after >= 1.15 || !strings.Contains(output, "MONITOR for 900ms") {
			t.Fatalf("the skew went from %.2f to %.2f, want from 2.4 to below 1.15; exit %d: %s", before, after, code, output)
		}
		if code, output := c.balance(t, func() { c.get(hot) }); code != exitOK || !strings.HasPrefix(output, "No slot") {
			t.Errorf("the second call: exit %d: %s", code, output)
		}
		c.Cluster[1].Text("ACL", "SETUSER", "default", "-monitor")
		wantCode, want := exitOK, "The slot skew by CPU time is"
		if server == peer.Redis7 {
			wantCode, want = exitFailed, "cannot count the requests: "
		}
		code, output = c.balance(t, func() { c.get(1) })
		if code != wantCode || !strings.Contains(output, want) || !strings.Contains(output, "NOPERM") || strings.Contains(output, "Moved") {
			t.Errorf("a node refuses MONITOR: exit %d: %s", code, output)
		}
	})
}

// TestSavedCPUTimeIsNoCountOfRequests checks that reports say so among their warnings.
func TestSavedCPUTimeIsNoCountOfRequests(t *testing.T) {
	for _, command := range []string{"keys", "plan"} {
		text, _ := analyzeOK(t, `[[5,{"key-count":4,"cpu-usec":150}]]`, command, "-", "--by", "ops")
		if !strings.Contains(text, "warning: Here, ops are not requests but CPU time") || strings.Contains(text, "150 operations") {
			t.Errorf("%s: %s", command, text)
		}
	}
}

// TestOwnCountersNeedNoMonitor reads a node that answers as Dragonfly does, but refuses MONITOR. Slot 0 gets seven
// requests between two readings.
func TestOwnCountersNeedNoMonitor(t *testing.T) {
	c := scripted.Start(t, 1, nil)
	var reads atomic.Int64
	c.Answers(func(_ int, words []string) []byte {
		switch strings.Join(words[:min(2, len(words))], " ") {
		case "CLUSTER NODES":
			return resp.AppendBulk(nil, fmt.Sprintf("%040d %s@1 master - 0 0 1 connected 0-16383\n", 1, c.Nodes[0].Addr()))
		case "DFLYCLUSTER GETSLOTINFO":
			asked, _ := slot.ParseRanges(words[3], slot.DefaultCount)
			reply := fmt.Appendf(nil, "*%d\r\n", asked[0].Len())
			for at := range slot.In(asked) {
				n := int64(0)
				if at == 0 {
					n = reads.Add(7)
				}
				reply = fmt.Appendf(reply, "*3\r\n:%d\r\n+total_reads\r\n:%d\r\n", at, n)
			}
			return reply
		}
		return scripted.Unknown(words)
	})
	s, err := keyset.Read(t.Context(), []string{"redis://" + c.Nodes[0].Addr()}, keyset.Options{CountFor: time.Millisecond, MonitorOnly: true})
	if err != nil || s.Ops != 21 || s.OpsAre() != "hits and writes" || !s.Notices().Has(keyset.OpsFromSlots) {
		t.Errorf("%d requests in %s, %v; want 21", s.Ops, s.Counted, err)
	}
}

func TestHotChannelIsNamed(t *testing.T) {
	var log strings.Builder
	for i := range 1500 {
		fmt.Fprintf(&log, "%d.0 [0 a:1] \"GET\" \"user:%[1]d\"\n%[1]d.5 [0 a:1] \"SPUBLISH\" \"news\" \"text\"\n", 1700000000+i)
	}
	for command, want := range map[string]bool{"keys": true, "plan": true, "top": false} {
		text, _ := analyzeOK(t, log.String(), command, "-", "--by", "ops")
		if strings.Contains(text, "the channel news") != want || strings.Contains(text, "news") != want {
			t.Errorf("%s: %s", command, text)
		}
	}
}
