package run_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets/products"
)

// crc16Slot returns the slot of a key without a hash tag, bit by bit as in the specification of Redis Cluster.
func crc16Slot(key string) int {
	var crc uint16
	for _, b := range []byte(key) {
		crc ^= uint16(b) << 8
		for range 8 {
			crc = crc<<1 ^ (crc>>15)*0x1021
		}
	}
	return int(crc) % 16384
}

// requestsIn counts the keys whose slots lie in ranges such as "0-99 200".
func requestsIn(ranges string, keys []string) (count int) {
	for _, text := range strings.Fields(ranges) {
		ends := lists.Map(strings.Split(text, "-"), func(end string) int { n, _ := strconv.Atoi(end); return n })
		count += len(lists.Where(keys, func(key string) bool { return ends[0] <= crc16Slot(key) && crc16Slot(key) <= ends[len(ends)-1] }))
	}
	return count
}

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// recordKeys writes a recording of nodes with these slots. It has a STRLEN for each key, which a run does not send on its own.
func recordKeys(t *testing.T, slots, keys []string) string {
	t.Helper()
	r := recording.Recording{Dir: t.TempDir()}
	r.Cluster = true
	writeFile(t, r.Path("info.txt"), "redis_version:7.0.15\r\n")
	for node, ranges := range slots {
		var log strings.Builder
		for i, key := range keys {
			if requestsIn(ranges, []string{key}) > 0 {
				fmt.Fprintf(&log, "1700000000.%06d [0 127.0.0.1:%d] \"STRLEN\" %q\n", 100*i, 1000+node, key)
			}
		}
		name := fmt.Sprintf("node%d.log", node+1)
		writeFile(t, r.Path(name), log.String())
		r.Nodes = append(r.Nodes, recording.Node{Log: name, Before: "info.txt", Slots: ranges})
	}
	if err := r.Save(); err != nil {
		t.Fatal(err)
	}
	return r.Dir
}

var (
	ownSlots    = regexp.MustCompile(`myself.* connected ?(.*)`)
	strlenCalls = regexp.MustCompile(`cmdstat_strlen:calls=(\d+)`)
)

// replayAndAsk makes a run, and returns what each server says about its slots and its calls of STRLEN.
func replayAndAsk(t *testing.T, o run.Options) (slots []string, calls []int) {
	t.Helper()
	ctx := t.Context()
	s, err := run.NewRunner(silent{}).Prepare(o, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := run.OpenTarget(s, ctx, false)
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close(context.WithoutCancel(ctx))
	if _, err := engine.Run(ctx, s.Plan); err != nil {
		t.Fatal(err)
	}
	ask := func(node int, pattern *regexp.Regexp, command ...string) string {
		reply, err := cluster.Command(ctx, node, command...)
		found := pattern.FindStringSubmatch(reply)
		if err != nil || found == nil {
			t.Fatalf("%s on node %d: %q, %v", command, node, reply, err)
		}
		return strings.TrimSpace(found[1])
	}
	for node := range s.System.Nodes {
		slots = append(slots, ask(node, ownSlots, "CLUSTER", "NODES"))
		count, _ := strconv.Atoi(ask(node, strlenCalls, "INFO", "commandstats"))
		calls = append(calls, count)
	}
	return slots, calls
}

func TestEachNodeServesTheRequestsOfItsSlots(t *testing.T) {
	testkit.Long(t)
	var keys []string // equal ranges would put them all on the first node
	for i := range 2400 {
		if key := fmt.Sprint("k:", i); crc16Slot(key) < 4000 {
			keys = append(keys, slices.Repeat([]string{key}, 1+i%3)...)
		}
	}
	recorded := []string{"0-499", "500-1999 9000", "2000-8999 9001-16383"}
	dir := recordKeys(t, recorded, keys)
	plan := writeFile(t, filepath.Join(t.TempDir(), "plan.json"), `{"schema":1,"slots":16384,"nodes":[{},{},{},{}],
		"moves":[{"start":1000,"end":2999,"from":0,"to":3}],"before":["0-3499","3500-3699","3700-16383"]}`)
	for _, c := range []struct {
		name, topology string
		nodes          int
		slots          []string // nil: any that are balanced
	}{
		{"recorded", "", 0, recorded},
		{"planned", plan, 0, []string{"0-999 3000-3499", "1000-2999", "3500-3699", "3700-16383"}},
		{"balanced", "balanced", 4, nil},
	} {
		for _, server := range peer.Servers {
			t.Run(c.name+"/"+server.Name, func(t *testing.T) {
				t.Parallel()
				o := run.Options{Workload: dir}
				o.Client.Timeout = testkit.Timeout
				o.System.Target = products.Redis
				o.System.Binary = server.Binary(t)
				o.System.Nodes = c.nodes
				if c.topology != "" {
					if err := o.System.SetTopology(c.topology); err != nil {
						t.Fatal(err)
					}
				}
				slots, calls := replayAndAsk(t, o)
				counted := lists.Map(slots, func(ranges string) int { return requestsIn(ranges, keys) })
				if !slices.Equal(calls, counted) || lists.Sum(calls) != len(keys) {
					t.Errorf("the nodes served %v requests; the log has %v for their slots, and %d in all", calls, counted, len(keys))
				}
				if c.slots != nil && !slices.Equal(slots, c.slots) {
					t.Errorf("the nodes have the slots %q, want %q", slots, c.slots)
				}
				if skew := float64(slices.Max(calls)*c.nodes) / float64(len(keys)); c.slots == nil && (len(calls) != c.nodes || skew > 1.0201) {
					t.Errorf("the nodes served %v requests, want %d equal shares to within 2 %%", calls, c.nodes)
				}
			})
		}
	}
}
