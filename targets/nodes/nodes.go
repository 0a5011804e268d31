// Package nodes sends commands to the primaries of a system that supports
// Redis's commands: a single server or a cluster. It reads their description,
// statistics and slots, and moves slots between them. The targets for Redis,
// Valkey and the reference cluster share this code.
//
// It neither starts nor stops processes, and changes nothing except the slots
// that Migrate moves.
package nodes

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Limits for requests to nodes.
const (
	dialTimeout = 3 * time.Second
	// CallTimeout is the longest wait for one reply.
	CallTimeout = 10 * time.Second
	poolSize    = 8 // most connections to each node: enough for the lanes of a migration and its probes
)

// Options describes how to connect to nodes.
type Options struct {
	Username string
	Password string
	TLS      *tls.Config
	// NewPassword, NamePerNode and Roster are as in targets.Access. The Nodes keep the Roster current.
	NewPassword func() string
	NamePerNode bool
	Roster      *nodeidentity.Roster
	// DB is the database of the load and of the figures about keys. The clients of
	// Nodes stay in database 0, since a slot moves with its keys in all databases.
	DB       int
	Cluster  bool   // the nodes share the slots; otherwise a single server has all of them
	Front    *Front // nil if requests go straight to the servers
	Bypassed string // as in targets.Description
	// Reach returns the address to which this program must connect, given
	// an address that a node announces. Nil means that the addresses are
	// the same.
	Reach func(announced string) string
	// Service is the row of the managed service that runs the servers, if there is one.
	Service product.Product
	Product product.Product // the row of the servers themselves, if it is known
	names   *hostNames      // host mapping used by Reach; may be nil
	// FirstOfSeveral means that the only node stands for a cluster whose other nodes were not
	// launched. Describe then reports the ways in which that cluster could move slots.
	FirstOfSeveral bool
}

// access returns the options in the form for drivers, without any address.
func (o Options) access() targets.Access {
	return targets.Access{
		Cluster: o.Cluster, Username: o.Username, Password: o.Password, TLS: o.TLS, DB: o.DB, Reach: o.Reach,
		NewPassword: o.NewPassword, NamePerNode: o.NamePerNode, Roster: o.Roster,
		KeysOnly: o.Front != nil && o.Front.KeysOnly,
	}
}

// Nodes is an ordered set of primaries. A node's index never changes.
type Nodes struct {
	Temporary bool // the servers end with this program

	growths sync.Map // a growth for each pair of source and destination, by their indexes
	// replicasChecked holds, by a primary's index, when its replicas were last able to save.
	replicasChecked sync.Map
	refusedLists    sync.Map                    // the error for each listAt that a node lacks or forbids
	ahead           atomic.Pointer[arrangement] // see CheckAhead
	processes       processFinder
	silentAt        sync.Map // by a server's id, when it did not answer a bus
	protectedPairs  sync.Map // a protectedPair, by the ids of source and destination
	arrivals        arrivals
	tell            atomic.Pointer[func(string)] // see TellOfWaits
	toldOfPings     sync.Once

	options   Options
	replicaOf string                    // see ReplicaOf
	takeovers atomic.Pointer[takeovers] // nil unless they are followed

	mu    sync.Mutex // guards the fields below
	nodes []node
	alone int // without a cluster: index of the server that has all slots

	abandoned  map[openSlot]bool // slots that were marked as moving although nobody moves them
	othersSeen time.Time         // when another tool was last seen moving slots

	shards      shards
	movingSince time.Time // see Recall
}

// node holds a primary and its client.
type node struct {
	slot.Node
	pid     int  // the node's process id if it runs on this machine, otherwise 0
	passive bool // it was not a primary in the latest topology
	gone    bool // it was removed: its index remains in use, but it receives no requests
	unseen  bool // it is behind a Front, so its INFO is empty
	client  redisclient.Client
	others  *otherDatabases
	err     error // returned for every request, because the node does not exist or was removed

	unreplicated bool // a mover has found no replica of it
}

// TellOfWaits sets the function that tells the user why a step takes long.
func (n *Nodes) TellOfWaits(tell func(text string)) { n.tell.Store(&tell) }

// Tell passes a text to the function of TellOfWaits, if there is one.
func (n *Nodes) Tell(text string) {
	if tell := n.tell.Load(); tell != nil && *tell != nil {
		(*tell)(text)
	}
}

// New returns Nodes with the given primaries, in the same order. It does not
// connect yet.
func New(options Options, primaries []slot.Node) *Nodes {
	n := &Nodes{options: options, abandoned: map[openSlot]bool{}}
	for _, primary := range primaries {
		n.add(primary)
	}
	return n
}

// add appends a primary. The caller holds n.mu, or n is not shared yet.
func (n *Nodes) add(primary slot.Node) {
	if n.options.names != nil {
		n.options.names.learn(primary)
	}
	access := n.options.access()
	access.DB = 0
	options := redisclient.Options{
		Connection:  access.Connection(),
		Addr:        access.Dial(primary.Addr()),
		Node:        access.Expect(primary.Addr()),
		Connections: poolSize,
		DialTimeout: dialTimeout,
		Timeout:     redisclient.NoTimeout, // each call sets its own deadline
	}
	others := &otherDatabases{options: options}
	client := redisclient.New(options)
	n.nodes = append(n.nodes, node{Node: primary, unseen: n.options.Front != nil, client: client, others: others})
}

// List returns the primaries, in order.
func (n *Nodes) List() []slot.Node {
	n.mu.Lock()
	defer n.mu.Unlock()
	return lists.Map(n.nodes, func(node node) slot.Node { return node.Node })
}

// Addr returns the address of a node.
func (n *Nodes) Addr(node int) (string, error) {
	list := n.List()
	if node < 0 || node >= len(list) {
		return "", fmt.Errorf("there is no node %d among %d", node, len(list))
	}
	return list[node].Addr(), nil
}

// LearnID asks a node for its id, records the id and returns it.
func (n *Nodes) LearnID(ctx context.Context, i int) (string, error) {
	id, err := n.Do(ctx, i, "CLUSTER", "MYID")
	if err != nil { // older versions of Dragonfly use a different command
		var older error
		if id, older = n.Do(ctx, i, "DFLYCLUSTER", "MYID"); older != nil {
			return "", err
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[i].ID = fmt.Sprint(id)
	return n.nodes[i].ID, nil
}

// SetPID records the process id of a node on this machine.
func (n *Nodes) SetPID(i, pid int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[i].pid = pid
}

// all returns a copy of the nodes.
func (n *Nodes) all() []node {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.nodes)
}

// node returns the node at index i. If there is none, or if it was removed,
// every request to the result fails.
func (n *Nodes) node(i int) node {
	n.mu.Lock()
	defer n.mu.Unlock()
	if i < 0 || i >= len(n.nodes) {
		return node{err: fmt.Errorf("there is no node %d among %d", i, len(n.nodes))}
	}
	if n.nodes[i].gone {
		return node{err: fmt.Errorf("node %d (%s) was removed", i, n.nodes[i].Addr())}
	}
	return n.nodes[i]
}

// Access returns the options with which a driver connects to these nodes.
func (n *Nodes) Access() targets.Access {
	access := n.options.access()
	for _, node := range n.all() {
		if !node.gone {
			access.Addrs = append(access.Addrs, node.Addr())
		}
	}
	return access
}

// Add appends a node and returns its index.
func (n *Nodes) Add(added slot.Node) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.add(added)
	return len(n.nodes) - 1
}

// Appoint records which server now owns all slots of a standalone target. It
// returns the server's index, which is new if the server was unknown.
func (n *Nodes) Appoint(primary slot.Node) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.alone = n.indexOf(primary)
	for i := range n.nodes {
		n.nodes[i].passive = i != n.alone
	}
	return n.alone
}

// Alone returns the index of the server that owns all slots of a standalone
// target.
func (n *Nodes) Alone() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.alone
}

// Forget closes the connections to a node that was removed. The node's index
// remains in use, but its statistics are unknown after that.
func (n *Nodes) Forget(i int) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[i].gone, n.nodes[i].Away = true, true
	return n.nodes[i].close()
}

// Gone reports whether a node was removed.
func (n *Nodes) Gone(i int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.nodes[i].gone
}

// Beside returns a new Nodes that holds only the given node and uses the same
// options as n. The caller must close the result.
func (n *Nodes) Beside(node slot.Node) *Nodes { return New(n.options, []slot.Node{node}) }

// Close closes the connections.
func (n *Nodes) Close() error {
	var errs []error
	for _, node := range n.all() {
		if !node.gone {
			errs = append(errs, node.close())
		}
	}
	return errors.Join(errs...)
}

// Do sends a command to a node and returns the reply. An error reply is
// returned as an error.
func (n *Nodes) Do(ctx context.Context, i int, args ...any) (any, error) {
	return n.node(i).do(ctx, args...)
}

// SlotInfo returns a node's reply to DFLYCLUSTER GETSLOTINFO, as Do would.
func (n *Nodes) SlotInfo(ctx context.Context, i int, slots []slot.Slot) (any, error) {
	asked := n.node(i)
	return asked.call(ctx, []any{"DFLYCLUSTER", "GETSLOTINFO"}, func(ctx context.Context) *redisclient.Reply {
		return inspect.SlotInfo(ctx, asked.client, slots)
	})
}

// Ask works like Do for a server that need not be in the list, such as a
// replica. It uses a new connection.
func (n *Nodes) Ask(ctx context.Context, server slot.Node, args ...any) (any, error) {
	one := n.Beside(server)
	defer one.Close()
	return one.Do(ctx, 0, args...)
}

// Reader returns the read-only client of a node. It uses the connections of n.
func (n *Nodes) Reader(i int) inspect.Server { return n.node(i).reader() }

func (n node) reader() inspect.Server { return inspect.Server{Send: n.do, Name: "node " + n.Addr()} }

// do sends a command with the default timeout.
func (n node) do(ctx context.Context, args ...any) (any, error) {
	return n.call(ctx, args, func(ctx context.Context) *redisclient.Reply { return n.client.Do(ctx, args...) })
}

// call lets send ask the node within the default timeout. args names the command for errors and the meter.
func (n node) call(ctx context.Context, args []any, send func(context.Context) *redisclient.Reply) (any, error) {
	if n.err != nil {
		return nil, n.err
	}
	ctx, cancel := context.WithTimeout(ctx, await.Limit(ctx, CallTimeout))
	defer cancel()
	defer meterOf(ctx).request(args)()
	answer, err := send(ctx).Result()
	if err != nil && !errors.Is(err, redisclient.ErrNil) {
		return nil, fmt.Errorf("node %s: %s: %w", n.Addr(), commandName(args), endpoint.ExplainLoading(err))
	}
	return answer, nil
}

// pipeline sends commands in one write and returns their replies, including
// error replies. It returns an error only if some replies are missing.
func (n node) pipeline(ctx context.Context, timeout time.Duration, commands [][]any) ([]*redisclient.Reply, error) {
	if n.err != nil {
		return nil, n.err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answers := make(redisclient.Batch, 0, len(commands))
	for _, args := range commands {
		answers.Add(args...)
	}
	if len(commands) > 0 {
		defer meterOf(ctx).request(commands[0])()
	}
	if err := n.client.Send(ctx, answers); err != nil {
		return nil, fmt.Errorf("node %s: %s: %w", n.Addr(), commandName(commands[0]), err)
	}
	return answers, nil
}

// forEach sends a command for each element of a list, in one write. Its results
// are those of pipeline.
func forEach[T any](ctx context.Context, n node, list []T, command func(T) []any) ([]*redisclient.Reply, error) {
	return n.pipeline(ctx, CallTimeout, lists.Map(list, command))
}

// IsErrorReply reports whether an error is a server's reply, rather than a failure to
// get one.
func IsErrorReply(err error) bool { return redisclient.IsErrorReply(err) }

// commandName returns a command's name for error messages, with the subcommand
// for cluster commands. It omits the arguments, which may contain a password.
func commandName(args []any) string {
	if len(args) > 1 && (args[0] == "CLUSTER" || args[0] == "DFLYCLUSTER") {
		return fmt.Sprintf("%v %v", args[0], args[1])
	}
	return discreet.Command([]string{fmt.Sprint(args[0])})[0]
}

// AskServing calls ask for each node that owns slots in a topology. The calls
// run concurrently. AskServing returns their results, indexed by node, and
// their joined errors.
func AskServing[T any](t *slot.Topology, ask func(i int) (T, error)) ([]T, error) {
	serves := make([]bool, len(t.Nodes))
	for i := range t.Serving() {
		serves[i] = true
	}
	results := make([]T, len(t.Nodes))
	return results, fanout.AtMost(len(serves), serves, func(i int, serving bool) (err error) {
		if serving {
			results[i], err = ask(i)
		}
		return err
	})
}

// eachOf calls ask concurrently for every node that was not removed, and returns the joined
// errors. It takes the list for which the caller has made room, since a node may join at any time.
func eachOf(all []node, ask func(i int, node node) error) error {
	return fanout.AtMost(len(all), all, func(i int, node node) error { // the connections are open, and readings should be of one moment
		if node.gone {
			return nil
		}
		return ask(i, node)
	})
}

// indexByID returns the index of the node with the given id, or -1.
func indexByID(nodes []node, id string) int {
	return slices.IndexFunc(nodes, func(n node) bool { return n.ID == id })
}

// Command runs a command on a node, in the database of the options. It returns the
// reply in the format that redis-cli uses without a terminal: strings unchanged,
// one line for each element of a list, and an empty line for nil.
func (n *Nodes) Command(ctx context.Context, i int, args ...string) (string, error) {
	if len(args) == 0 {
		return "", fmt.Errorf("node %d: no command was given", i)
	}
	words := lists.Map(args, func(arg string) any { return arg })
	answer, err := n.node(i).in(n.options.DB).do(ctx, words...)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	writeReply(&text, answer)
	return strings.TrimSuffix(text.String(), "\n"), nil
}

// writeReply writes a reply, with one line for each element.
func writeReply(text *strings.Builder, reply any) {
	switch reply := reply.(type) {
	case []any:
		for _, element := range reply {
			writeReply(text, element)
		}
	case nil:
		text.WriteByte('\n')
	default:
		fmt.Fprintln(text, reply)
	}
}
