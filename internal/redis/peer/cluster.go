package peer

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// DetectionMillis is the node timeout for a test that waits until a failure is
// detected. It is twice the stall that the trial freeze plants, so a stall is not
// taken for a failure. All other tests keep the servers' default of 15 s.
const DetectionMillis = 4000

// meetAgain is the pause between two rounds of MEET. A handshake takes up to two of
// the servers' ticks of 100 ms.
const meetAgain = 300 * time.Millisecond

// Cluster holds a connection to each node of a cluster that gossips. The nodes may
// be real servers or slotbench's, and listen on 127.0.0.1.
type Cluster []*Conn

// DialCluster connects to nodes, which need not know each other yet.
func DialCluster(t testing.TB, addrs ...string) (c Cluster) {
	t.Helper()
	for _, addr := range addrs {
		c = append(c, Dial(t, addr))
	}
	return c
}

// Form makes a cluster of new nodes, and returns when all serve clients. Node i gets
// the epoch i+1 and slots[i], such as "0-99 200-299". Further nodes get no slots.
func (c Cluster) Form(slots ...string) {
	c[0].t.Helper()
	for i, node := range c {
		if i < len(slots) && slots[i] != "" {
			node.Text(strings.Fields("CLUSTER ADDSLOTSRANGE " + strings.ReplaceAll(slots[i], "-", " "))...)
		}
		node.Text("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
	}
	c.Meet()
	for _, node := range c {
		node.Await("cluster_state:ok", "CLUSTER", "INFO")
	}
}

// EvenSlots divides all slots among some primaries, for Form.
func EvenSlots(primaries int) (slots []string) {
	first := func(i int) int { return (i*16384 + primaries - 1) / primaries }
	for i := range primaries {
		slots = append(slots, fmt.Sprintf("%d-%d", first(i), first(i+1)-1))
	}
	return slots
}

// Replicate makes one node the replica of another. It returns when the replica has the
// data and every node knows its role, without which it would get no votes.
func (c Cluster) Replicate(replica, primary int) {
	c[0].t.Helper()
	c[replica].Text("CLUSTER", "REPLICATE", c[primary].Text("CLUSTER", "MYID"))
	c.Meet()
	c[replica].Await("master_link_status:up", "INFO", "replication")
}

// Meet repeats CLUSTER MEET until each node sees the role and the slots of every other
// as that one does. One MEET is not enough: a handshake expires if a node stalls. A MEET
// also carries its sender's state, so the nodes agree long before their next pings.
func (c Cluster) Meet() {
	c[0].t.Helper()
	var met time.Time
	testkit.Eventually(c[0].t, func() error {
		views := make([]view, len(c))
		for i, node := range c {
			reply := node.Value("CLUSTER", "NODES")
			if err := reply.Err(); err != nil { // such as LOADING
				return fmt.Errorf("node %d: %w", i, err)
			}
			views[i] = node.view(reply.Text)
		}
		due := time.Since(met) > meetAgain
		var waits []error
		for i, own := range views {
			if own.handshake {
				waits = append(waits, fmt.Errorf("node %d is in a handshake", i))
			}
			for j, other := range views {
				got, want := other.states[own.id], own.states[own.id]
				if got == want {
					continue
				}
				waits = append(waits, fmt.Errorf("node %d sees node %d as %q, want %q", j, i, got, want))
				if due {
					waits = append(waits, c[i].Value("CLUSTER", "MEET", "127.0.0.1", other.port, other.busPort).Err())
					met = time.Now()
				}
			}
		}
		return errors.Join(waits...)
	})
}

// view is what a node reports in CLUSTER NODES.
type view struct {
	id, port, busPort string            // its own
	states            map[string]string // by id: flags, primary, state of the link, and slots
	handshake         bool
}

// view parses a node's CLUSTER NODES. It does not use the product's parser, whose
// tests need clusters.
func (c *Conn) view(nodes string) view {
	c.t.Helper()
	v := view{states: map[string]string{}}
	for line := range strings.Lines(nodes) {
		line, _, _ = strings.Cut(line, "[") // only the node itself lists its open slots
		fields := strings.Fields(line)
		flags, myself := strings.CutPrefix(fields[2], "myself,")
		v.states[fields[0]] = strings.Join(slices.Concat([]string{flags, fields[3]}, fields[7:]), " ")
		v.handshake = v.handshake || strings.Contains(flags, "handshake")
		if myself {
			addr, _, _ := strings.Cut(fields[1], ",")
			v.id = fields[0]
			v.port, v.busPort, _ = strings.Cut(addr[strings.LastIndex(addr, ":")+1:], "@")
		}
	}
	// On a plain connection, a node shows its plain port, even if the others use TLS.
	if tls := c.Value("CONFIG", "GET", "tls-port").Elems; len(tls) == 2 && tls[1].Text != "0" {
		v.port = tls[1].Text
	}
	return v
}
