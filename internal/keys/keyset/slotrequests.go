package keyset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/effort"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// A server's counters are totals, which begin at 0 on a promoted replica and on each slot
// that moves. So only the difference of two readings says anything about the load.
//
// Dragonfly counts the requests of each slot. Redis and Valkey count only its network bytes
// and its CPU time. Their CPU time cannot be compared between nodes: it is elapsed time, which
// grows on a busy machine, and an idle node takes longer for a command than a busy one. So a
// node's requests are its own count of commands, and the slots share them by their bytes.
// See isMixed for where that fails.

// DefaultCountFor is the usual value of Options.CountFor.
const DefaultCountFor = 10 * time.Second

// ErrNotCounted means that the servers' counters do not tell the requests of the slots.
var ErrNotCounted = errors.New("cannot count the requests")

// SlotRequests describes operations that come from the counters of running servers.
type SlotRequests struct {
	Seconds float64 // how long they were counted
	// ByCPU is nil if the servers count the requests of each slot. Otherwise those are
	// estimates, and ByCPU is a second one: each node's requests, shared by CPU time.
	ByCPU []float64
	// Mixed holds the slots of nodes for which neither estimate tells the requests
	// of a slot. Their sum is still that of the node.
	Mixed map[slot.Slot]bool
}

// nodeCounters is one reading of a primary.
type nodeCounters struct {
	slots []slotStat // those that it owns
	info  string     // the reply to INFO COMMANDSTATS; "" if it is not needed
}

// has reports whether the node has one of these counters. A server leaves out those that
// it is not configured to keep.
func (n nodeCounters) has(names ...string) bool {
	return len(n.slots) > 0 && slices.ContainsFunc(names, func(name string) bool {
		_, found := n.slots[0].fields[name]
		return found
	})
}

func (n nodeCounters) countsRequests() bool { return n.has("total_reads") }
func (n nodeCounters) countsCosts() bool    { return n.has("network-bytes-in", "cpu-usec") }

// clusterCounters is one reading of all primaries.
type clusterCounters struct {
	owners *slot.Topology
	nodes  []nodeCounters
}

// hasCounters reports whether a cluster has counters for its slots. It fails if only some nodes do.
func hasCounters(ctx context.Context, cluster inspect.Cluster) (bool, error) {
	c, err := readCounters(ctx, cluster)
	if err != nil || !slices.ContainsFunc(c.nodes, func(n nodeCounters) bool { return n.countsRequests() || n.countsCosts() }) {
		return false, err
	}
	return true, c.checkComplete()
}

// countRequests adds the requests that a cluster serves during o.CountFor, in three periods.
func (s *Summary) countRequests(ctx context.Context, url string, o *Options) (err error) {
	o.warn(fmt.Sprintf("counting the requests of each slot for %s", o.CountFor))
	var readings [4]*clusterCounters
	for i := range readings {
		if i > 0 {
			err = await.Pause(ctx, o.CountFor/3)
		}
		if err == nil {
			readings[i], err = readCounters(ctx, inspect.Cluster{URL: url, Access: o.Access})
		}
		if err == nil {
			err = readings[i].checkComplete()
		}
		if err != nil {
			return err
		}
	}
	return s.addRequests(readings, o.CountFor)
}

// readCounters reads the counters of all primaries at the same time.
func readCounters(ctx context.Context, cluster inspect.Cluster) (*clusterCounters, error) {
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	c := &clusterCounters{owners: t, nodes: make([]nodeCounters, len(t.Nodes))}
	return c, cluster.EachNode(ctx, t, func(i int, options redisclient.Options) (err error) {
		n := &c.nodes[i]
		client := redisclient.New(options)
		defer client.Close()
		if n.slots, err = askSlotStats(ctx, client); err != nil {
			return err
		}
		n.slots = slices.DeleteFunc(n.slots, func(s slotStat) bool { return t.Owner(slot.Slot(s.slot)) != i })
		if !n.countsCosts() {
			return nil
		}
		reply, err := client.Do(ctx, "INFO", "COMMANDSTATS").Result()
		if err != nil {
			return fmt.Errorf("INFO COMMANDSTATS: %w", err)
		}
		n.info = fmt.Sprint(reply)
		return nil
	})
}

// checkComplete returns an error if a primary lacks counters. It would seem idle.
func (c *clusterCounters) checkComplete() error {
	for i, node := range c.owners.Serving() {
		if n := c.nodes[i]; !n.countsRequests() && (!n.countsCosts() || len(effort.Totals(serverinfo.Parse(n.info))) == 0) {
			return fmt.Errorf("%w: %s does not count its commands by slot; set cluster-slot-stats-enabled on all nodes, or use --monitor 10s",
				ErrNotCounted, node.Addr())
		}
	}
	return nil
}

// addRequests adds the requests between each reading and the next as a third of the operations.
func (s *Summary) addRequests(readings [4]*clusterCounters, length time.Duration) error {
	counted := &SlotRequests{Seconds: length.Seconds(), Mixed: map[slot.Slot]bool{}}
	mixedThirds := make([]int, len(readings[0].nodes)) // by node; a busy machine may inflate one command's time in some
	thirds := new([3][slot.MaxCount]uint64)
	byCPU := make([]float64, slot.DefaultCount)
	total := uint64(0)
	for third := range thirds {
		before, after := readings[third], readings[third+1]
		if !sameOwners(before.owners, after.owners) {
			return fmt.Errorf("%w: slots have moved, or a replica has taken over, in the meantime; run the command again", ErrNotCounted)
		}
		for i, node := range after.owners.Serving() {
			grown, ran, ok := after.nodes[i].since(before.nodes[i])
			if !ok {
				return fmt.Errorf("%w: the counters of %s were reset in the meantime; run the command again", ErrNotCounted, node.Addr())
			}
			requests := lists.Map(grown, func(s slotStat) uint64 { return s.fields["total_reads"] + s.fields["total_writes"] })
			if n := after.nodes[i]; !n.countsRequests() {
				commands := min(lists.SumOf(ran, func(c effort.Command) uint64 { return c.Calls }), MaxAmount)
				if isMixed(ran, lists.SumOf(grown, func(s slotStat) float64 { return float64(s.fields["network-bytes-in"]) })) {
					mixedThirds[i]++
				}
				requests = shareOut(commands, grown, n.firstOf("network-bytes-in", "cpu-usec"))
				for at, share := range shareOut(commands, grown, n.firstOf("cpu-usec", "network-bytes-in")) {
					byCPU[grown[at].slot] += float64(share)
				}
				counted.ByCPU = byCPU
			}
			for at, stat := range grown {
				thirds[third][stat.slot] = requests[at]
				total += requests[at]
				if mixedThirds[i] == len(thirds) {
					counted.Mixed[slot.Slot(stat.slot)] = true
				}
			}
		}
	}
	if total == 0 {
		return fmt.Errorf("%w: the slot statistics show none in %s; run the command while the cluster has its usual load", ErrNotCounted, length)
	}
	for at := range slot.DefaultCount {
		s.Bins.Ops[at] += thirds[0][at] + thirds[1][at] + thirds[2][at]
	}
	s.thirds = thirds
	s.HasOps = true
	s.Counted = counted
	return nil
}

// sameOwners reports whether two topologies have the same nodes with the same slots.
func sameOwners(a, b *slot.Topology) bool {
	same := len(a.Nodes) == len(b.Nodes)
	for i, node := range a.Serving() {
		same = same && node.Addr() == b.Nodes[i].Addr() && slices.Equal(a.Owned(i), b.Owned(i))
	}
	return same
}

// since returns by how much the counters of each slot have grown since an earlier reading, and
// the commands with keys that the node has run. It returns false if a counter was reset.
func (n nodeCounters) since(earlier nodeCounters) (grown []slotStat, commands []effort.Command, ok bool) {
	if len(n.slots) != len(earlier.slots) {
		return nil, nil, false
	}
	for at, now := range n.slots {
		was := earlier.slots[at]
		fields := map[string]uint64{}
		for name := range cumulative {
			if now.slot != was.slot || now.fields[name] < was.fields[name] {
				return nil, nil, false
			}
			fields[name] = min(now.fields[name]-was.fields[name], MaxAmount)
		}
		grown = append(grown, slotStat{now.slot, fields})
	}
	if n.countsRequests() {
		return grown, nil, true
	}
	work := effort.Between("", earlier.info, n.info, 0, nil)
	if work == nil {
		return nil, nil, false
	}
	for _, c := range work.Commands {
		container, _, _ := strings.Cut(c.Name, " ")
		if known := cmp.Or(keyspec.Named(c.Name), keyspec.Named(container)); known == nil || known.HasKeys() { // those of modules mostly have keys
			commands = append(commands, c)
		}
	}
	return grown, commands, true
}

// firstOf returns the name of the preferred counter, or the other if the node lacks it.
func (n nodeCounters) firstOf(preferred, other string) string {
	if n.has(preferred) {
		return preferred
	}
	return other
}

// shareOut divides requests among slots in proportion to a counter, or evenly if that has not
// grown. It rounds the running sum, so that none is lost.
func shareOut(requests uint64, slots []slotStat, counter string) []uint64 {
	weights := lists.Map(slots, func(s slotStat) float64 { return float64(s.fields[counter]) })
	if lists.Sum(weights) == 0 {
		weights = slices.Repeat([]float64{1}, len(slots))
	}
	all, sum, given := lists.Sum(weights), 0.0, uint64(0)
	return lists.Map(weights, func(weight float64) uint64 {
		sum += weight
		share := uint64(math.Round(float64(requests)*sum/all)) - given
		given += share
		return share
	})
}
