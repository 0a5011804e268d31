package operate

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/busport"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
	"slotbench/targets/products"
)

// script collects the shell commands with which an operator carries out a task.
// All planes are written with the steps of this file, so that their commands are
// counted alike: a line is one command, also if it looks something up or waits.
//
// Servers are known by their index: first the primaries, then one replica of each
// primary in turn, and last a server that joins later.
type script struct {
	plane
	primaries int
	replicas  int // of each primary
	timeout   time.Duration
	atomic    bool           // the servers move slots as a whole
	waived    bool           // they need the waiver of package busport
	program   string         // the server that start runs, as a word for the shell
	upgrade   string         // see Experiment.Upgrade
	ports     []int          // by index, with one for the server that joins later
	slots     *slot.Topology // the owners after the commands so far
	members   []int          // the servers that have not left
	lines     []string
}

// firstPort is the port of the first server in the printed commands.
const firstPort = 7000

const host = "127.0.0.1"

// newScript returns an empty script for a new cluster. port gives each server's port.
func (e *Experiment) newScript(s plane, port func(index int) int) *script {
	w := &script{plane: s, primaries: e.Nodes, replicas: e.Replicas, timeout: e.Timeout, atomic: e.atomic[s], waived: e.waived[s]}
	w.program = products.Find(s.target).Program
	w.upgrade = e.Upgrade
	for i := range w.joiner() + 1 {
		w.ports = append(w.ports, port(i))
	}
	w.members = indices(0, w.joiner())
	w.slots = slot.NewTopology(slot.DefaultCount, make([]slot.Node, len(w.ports)))
	for i, r := range sharesOfCLI(e.Nodes) {
		w.slots.SetRange(r, i)
	}
	return w
}

// sharesOfCLI returns the slots that redis-cli --cluster create gives to each primary.
func sharesOfCLI(primaries int) (shares []slot.Range) {
	each := float32(slot.DefaultCount) / float32(primaries)
	first := slot.Slot(0)
	for cursor := float32(0); len(shares) < primaries-1; cursor += each {
		last := slot.Slot(math.Round(float64(cursor + each - 1)))
		shares = append(shares, slot.Range{First: first, Last: last})
		first = last + 1
	}
	return append(shares, slot.Range{First: first, Last: slot.Slot(slot.DefaultCount - 1)})
}

func indices(from, to int) (list []int) {
	for i := from; i < to; i++ {
		list = append(list, i)
	}
	return list
}

// joiner returns the index of the server that joins later.
func (w *script) joiner() int { return w.primaries * (1 + w.replicas) }

// primaryOf returns the primary of a replica. Under gossip, redis-cli chooses another at random.
func (w *script) primaryOf(replica int) int { return replica % w.primaries }

func (w *script) isReplica(server int) bool { return server >= w.primaries && server != w.joiner() }

func (w *script) addr(server int) string { return fmt.Sprint(host, ":", w.ports[server]) }

func (w *script) leave(server int) {
	w.members = slices.DeleteFunc(w.members, func(m int) bool { return m == server })
}

func (w *script) add(format string, args ...any) {
	w.lines = append(w.lines, fmt.Sprintf(format, args...))
}

// cli adds a command to one server.
func (w *script) cli(server int, format string, args ...any) {
	w.add("redis-cli -p %d %s", w.ports[server], fmt.Sprintf(format, args...))
}

// http adds a request to the first server's HTTP interface.
func (w *script) http(path, options string) {
	w.add("curl -fsS %s/v1/cluster/%s %s", w.addr(0), path, options)
}

// id returns the variable that lookUp sets.
func (w *script) id(server int) string { return fmt.Sprint("$id", w.ports[server]) }

// lookUp reads a server's id.
func (w *script) lookUp(server int) {
	w.add("id%d=$(redis-cli -p %[1]d CLUSTER MYID)", w.ports[server])
}

// lookUpReplica reads the port of one of a primary's replicas into $replica.
func (w *script) lookUpReplica(primary int) {
	w.add("replica=$(redis-cli -p %d ROLE | sed -n 4p)", w.ports[primary])
}

// makeFolders creates the folders of new servers.
func (w *script) makeFolders(servers ...int) { w.add("mkdir %s", w.portList(servers)) }

func (w *script) portList(servers []int) string {
	return strings.Join(lists.Map(servers, func(i int) string { return strconv.Itoa(w.ports[i]) }), " ")
}

// start starts a server in the background. Under raft, it joins the first one.
func (w *script) start(server int) {
	options := "--cluster-enabled yes"
	if w.waived {
		options += " --bind " + host + " --" + busport.Option + " no"
	}
	if w.control != system.ControlGossip {
		options += " --control " + w.control
	}
	if w.control != system.ControlPushed {
		options += fmt.Sprint(" --cluster-node-timeout ", w.timeout.Milliseconds())
	}
	if w.control == system.ControlRaft && server > 0 {
		options += " --join " + w.addr(0)
	}
	w.add("%s --port %d --dir %[2]d %s >>%[2]d/log 2>&1 & pid%[2]d=$!", w.program, w.ports[server], options)
}

// stop ends a server, and waits for its process. how is SAVE or NOSAVE.
func (w *script) stop(server int, how string) {
	w.cli(server, "SHUTDOWN %s; wait $pid%d", how, w.ports[server])
}

// await waits until a condition holds for each of the servers, whose port is $p in it.
func (w *script) await(servers []int, format string, args ...any) {
	condition := fmt.Sprintf(format, args...)
	if len(servers) == 1 {
		w.add("until %s; do sleep 0.1; done", strings.ReplaceAll(condition, "$p ", w.portList(servers)+" "))
		return
	}
	w.add("for p in %s; do until %s; do sleep 0.1; done; done", w.portList(servers), condition)
}

const listNodes = "redis-cli -p $p CLUSTER NODES"

func (w *script) awaitAnswer(servers ...int) { w.await(servers, "redis-cli -p $p PING | grep -q PONG") }

func (w *script) awaitService(servers ...int) {
	w.await(servers, "redis-cli -p $p CLUSTER INFO | grep -q state:ok")
}

// awaitCopy waits until those of the servers that are replicas have their primary's keys.
func (w *script) awaitCopy(servers ...int) {
	w.await(servers, "redis-cli -p $p INFO replication | grep -q link_status:up")
}

// awaitRole waits until all members list a server as master or as slave.
func (w *script) awaitRole(server int, role string) {
	w.await(w.members, listNodes+" | grep -q ':%d@.*%s'", w.ports[server], role)
}

// awaitSlots waits until all members list a primary with the slots that it has in w.slots.
func (w *script) awaitSlots(primary int) {
	words := append([]string{"connected"}, lists.Map(w.slots.Owned(primary), slot.Range.String)...)
	w.await(w.members, listNodes+" | grep -q ':%d@.* %s$'", w.ports[primary], strings.Join(words, " "))
}

// push writes the configuration of a pushed cluster, and sends it to every member.
// The ids of the earlier servers stand in the file, and need no look-up.
func (w *script) push() {
	node := func(i int) slot.Node { return slot.Node{ID: "'" + w.id(i) + "'", Host: host, Port: w.ports[i]} }
	config := nodes.DflyConfig{Topology: w.slots.Clone()}
	for i := range w.ports {
		member := slices.Contains(w.members, i)
		config.Topology.Nodes[i] = node(i)
		config.Topology.Nodes[i].Away = !member || w.isReplica(i)
		if member && w.isReplica(i) {
			config.Replicas = append(config.Replicas, nodes.DflyReplica{Replica: clusternodes.Replica{Node: node(i), Of: node(w.primaryOf(i)).ID}})
		}
	}
	text, _ := config.JSON(slot.DefaultCount) // fails only for other numbers of slots
	w.add("echo '%s' >cluster.json", text)
	for _, i := range w.members {
		w.cli(i, "-x DFLYCLUSTER CONFIG <cluster.json")
	}
}

// transfer is the move of the first slots of a primary to another.
type transfer struct {
	from, to int
	slots    slot.Range
}

// take plans the move of a primary's first slots.
func (w *script) take(from, to, count int) transfer {
	first := w.slots.Owned(from)[0].First
	t := transfer{from, to, slot.Range{First: first, Last: first + slot.Slot(count-1)}}
	w.slots.SetRange(t.slots, to)
	return t
}

// move begins transfers. rebalance holds the options with which one redis-cli
// --cluster rebalance has the same effect, or is "". move returns false if it has
// used that command, which chooses the slots itself and ends when they have moved.
func (w *script) move(transfers []transfer, rebalance string) (planned bool) {
	switch {
	case w.control == system.ControlRaft:
		each := lists.Map(transfers, func(t transfer) string {
			return fmt.Sprintf(`{"node": %q, "slot_start": %d, "slot_end": %d}`, w.addr(t.to), t.slots.First, t.slots.Last)
		})
		w.http("slots/allocate", `--json '{"allocations": [`+strings.Join(each, ", ")+`]}'`)
	case w.atomic && w.target == products.Redis:
		for _, group := range groups(transfers, func(t transfer) int { return t.to }) {
			each := lists.Map(group, func(t transfer) string { return fmt.Sprint(t.slots.First, t.slots.Last) })
			w.cli(group[0].to, "CLUSTER MIGRATION IMPORT %s", strings.Join(each, " "))
		}
	case w.atomic:
		for _, group := range groups(transfers, func(t transfer) int { return t.to }) {
			w.lookUp(group[0].to)
		}
		for _, group := range groups(transfers, func(t transfer) int { return t.from }) {
			each := lists.Map(group, func(t transfer) string {
				return fmt.Sprintf("SLOTSRANGE %d %d NODE %s", t.slots.First, t.slots.Last, w.id(t.to))
			})
			w.cli(group[0].from, "CLUSTER MIGRATESLOTS %s", strings.Join(each, " "))
		}
	case w.control == system.ControlGossip && rebalance != "":
		w.add("redis-cli --cluster rebalance %s %s", w.addr(0), rebalance)
		w.await(w.members[:1], "redis-cli --cluster check %s >/dev/null", w.addr(0))
		return false
	default:
		w.reshard(transfers)
	}
	return true
}

// reshard moves slots key by key. A pushed cluster's file must follow each time.
// redis-cli tells only primaries, and begins no move while replicas disagree.
func (w *script) reshard(transfers []transfer) {
	for _, t := range transfers {
		w.slots.SetRange(t.slots, t.from)
	}
	for _, t := range transfers {
		if w.control != system.ControlPushed {
			w.lookUp(t.from)
			w.lookUp(t.to)
		}
		w.add("redis-cli --cluster reshard %s --cluster-from %s --cluster-to %s --cluster-slots %d --cluster-yes",
			w.addr(0), w.id(t.from), w.id(t.to), t.slots.Len())
		w.slots.SetRange(t.slots, t.to)
		if w.control == system.ControlPushed {
			w.push()
		}
	}
}

// groups splits transfers where a key changes.
func groups(transfers []transfer, key func(transfer) int) (all [][]transfer) {
	for i, t := range transfers {
		if i == 0 || key(t) != key(transfers[i-1]) {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], t)
	}
	return all
}
