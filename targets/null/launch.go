package null

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/launch"
)

// Options configures the responders to launch. A responder is a server that
// does no work.
type Options struct {
	Command    []string // command line of a program that calls Main
	Nodes      int
	ValueBytes int   // size of the values in replies
	CPUs       []int // CPUs to run on; nil means any
}

// Limits for launching responders.
const (
	MaxValueBytes = 1 << 20
	startPoll     = 5 * time.Millisecond
)

// Main runs this process as a responder. The arguments are the port and the
// value size in bytes. Main returns only on failure, with the exit code.
func Main(args []string, stderr io.Writer) int {
	if len(args) != 2 {
		fmt.Fprintln(stderr, "null responder: want a port and a value size in bytes")
		return 2
	}
	valueBytes, err := strconv.Atoi(args[1])
	if err == nil && (valueBytes < 0 || valueBytes > MaxValueBytes) {
		err = fmt.Errorf("a value of %d bytes: want 0 to %d", valueBytes, MaxValueBytes)
	}
	if err == nil {
		err = serve(net.JoinHostPort(launch.Host, args[0]), valueBytes)
	}
	fmt.Fprintln(stderr, "null responder:", err)
	return 1
}

// cluster is a set of launched responders that own equal numbers of slots.
type cluster struct {
	launched []*launch.Process
	topology *slot.Topology
}

var _ targets.Cluster = (*cluster)(nil)

// Launch starts the responders, each in its own process. Close stops them. They
// also stop when this program ends, even if it is killed.
func Launch(ctx context.Context, o Options) (targets.Cluster, error) {
	if len(o.Command) == 0 || o.Nodes < 1 || o.Nodes > launch.MaxServers || o.ValueBytes < 0 || o.ValueBytes > MaxValueBytes {
		return nil, fmt.Errorf("launch: %d null responders with values of %d bytes: want 1 to %d, and 0 to %d bytes", o.Nodes, o.ValueBytes, launch.MaxServers, MaxValueBytes)
	}
	c := &cluster{}
	var list []slot.Node
	for range o.Nodes {
		spec := func(port int) launch.Spec {
			args := append(append([]string{}, o.Command[1:]...), strconv.Itoa(port), strconv.Itoa(o.ValueBytes))
			return launch.Spec{Path: o.Command[0], Args: args, CPUs: o.CPUs}
		}
		p, port, err := launch.OnFreePort(ctx, launch.Host, spec, awaitListening)
		if err != nil {
			return nil, errors.Join(err, c.Close(ctx))
		}
		c.launched = append(c.launched, p)
		list = append(list, slot.Node{ID: strconv.Itoa(port), Host: launch.Host, Port: port})
	}
	c.topology = slot.Even(slot.DefaultCount, list)
	return c, nil
}

// awaitListening waits until a responder accepts connections.
func awaitListening(ctx context.Context, _ *launch.Process, port int) error {
	ctx, cancel := context.WithTimeout(ctx, launch.StartLimit)
	defer cancel()
	return await.Until(ctx, startPoll, func(ctx context.Context) error {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(launch.Host, strconv.Itoa(port)))
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// Describe returns the description of the target.
func (c *cluster) Describe(context.Context) (targets.Description, error) {
	return targets.Description{Product: "null", Mode: "cluster", Launched: true, Settings: map[string]string{}}, nil
}

// Topology returns the owners of the slots, which never change.
func (c *cluster) Topology(context.Context) (*slot.Topology, error) { return c.topology.Clone(), nil }

// Stats returns only the address and the process id of each responder.
func (c *cluster) Stats(context.Context) ([]serverinfo.Stats, error) {
	stats := make([]serverinfo.Stats, len(c.launched))
	for i, p := range c.launched {
		stats[i] = serverinfo.Stats{
			Addr: c.topology.Nodes[i].Addr(), PID: p.PID(),
			Commands: -1, Evicted: -1, Expired: -1, CPU: -1, RSSBytes: -1, UsedBytes: -1, ForkedSaves: -1,
		}
	}
	return stats, nil
}

// Access returns the data that a driver needs to connect.
func (c *cluster) Access() targets.Access {
	return targets.Access{Cluster: true, Addrs: lists.Map(c.topology.Nodes, slot.Node.Addr)}
}

// Close ends the processes.
func (c *cluster) Close(context.Context) error {
	return errors.Join(lists.Map(c.launched, (*launch.Process).Close)...)
}

// unsupported returns the error for changes that responders do not support.
func unsupported(what string) error {
	return fmt.Errorf("%s: a null responder keeps nothing: %w", what, targets.ErrUnsupported)
}

// SlotStats returns an error, because responders have no keys.
func (c *cluster) SlotStats(context.Context) ([][]targets.SlotStats, error) {
	return nil, unsupported("slot statistics")
}

// CountKeys returns 0 for every slot.
func (c *cluster) CountKeys(_ context.Context, _ int, slots []slot.Slot) ([]int64, error) {
	return make([]int64, len(slots)), nil
}

// KeysInSlot returns no keys.
func (c *cluster) KeysInSlot(context.Context, int, slot.Slot, int) ([]string, error) { return nil, nil }

// Migrate returns an error.
func (c *cluster) Migrate(context.Context, []targets.Move, targets.Migration) ([]targets.Moved, error) {
	return nil, unsupported("migrate")
}

// Signal returns an error.
func (c *cluster) Signal(context.Context, int, targets.Signal) error { return unsupported("signal") }

// Start returns an error.
func (c *cluster) Start(context.Context, int) error { return unsupported("start") }

// Failover returns an error.
func (c *cluster) Failover(context.Context, int) error { return unsupported("failover") }

// AddNode returns an error.
func (c *cluster) AddNode(context.Context) (int, error) { return 0, unsupported("add a node") }

// RemoveNode returns an error.
func (c *cluster) RemoveNode(context.Context, int) error { return unsupported("remove a node") }

// Command returns an error.
func (c *cluster) Command(context.Context, int, ...string) (string, error) {
	return "", unsupported("command")
}
