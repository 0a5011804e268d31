package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/keys/effort"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// loadedCluster is three real servers that keep slot statistics, with 30 keys each.
type loadedCluster struct {
	peer.Cluster
	url  string
	keys []string // those of the first node come first
}

func startLoadedCluster(t *testing.T, server *peer.Server) *loadedCluster {
	var addrs []string
	for range 3 {
		addrs = append(addrs, server.Start(t, "--cluster-enabled", "yes", "--cluster-slot-stats-enabled", "yes"))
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
		for _, command := range effort.Between("", before[i], node.Text("INFO", "commandstats"), 0, nil).Commands {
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

// TestBalanceBySlotStatistics balances real servers whose totals differ from their load.
func TestBalanceBySlotStatistics(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Newer, func(t *testing.T, server *peer.Server) {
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
		if after := c.skew(hot); code != exitOK || before != 2.4 || after >= 1.15 {
			t.Fatalf("the skew went from %.2f to %.2f, want from 2.4 to below 1.15; exit %d: %s", before, after, code, output)
		}
		if code, output := c.balance(t, func() { c.get(hot) }); code != exitOK || !strings.HasPrefix(output, "No slot") {
			t.Errorf("the second call: exit %d: %s", code, output)
		}
	})
}
