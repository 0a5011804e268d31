package scripted

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// keyCommands lists the supported commands whose first argument is a key.
var keyCommands = []string{"GET", "SET", "DEL", "EXISTS", "TYPE", "STRLEN", "DUMP", "PTTL", "PEXPIRETIME"}

// refusal returns the error with which a node refuses a command before it queues or runs it, or nil.
// Like Dragonfly, it looks at the slot before the ACL.
func (d *Dragonfly) refusal(node int, words []string) []byte {
	if slices.Contains(keyCommands, words[0]) {
		if refusal := d.refusalOfKey(node, words); refusal != nil {
			return refusal
		}
	}
	if slices.Contains(d.Forbids, words[0]) {
		return ForbiddenByDragonfly()
	}
	return nil
}

// ForbiddenByDragonfly returns Dragonfly's error for a command, key or channel that the user's ACL does not allow.
func ForbiddenByDragonfly() []byte {
	return resp.AppendError(nil, "NOPERM default has no ACL permissions")
}

// answer returns a node's reply to a command, in the format recorded from a
// real Dragonfly.
func (d *Dragonfly) answer(node int, words []string) []byte {
	m := d.members[node]
	if m.replaced && !slices.Contains(keyCommands, words[0]) && words[0] != "PING" {
		return resp.AppendError(nil, "LOADING Dragonfly is loading the dataset in memory")
	}
	if slices.Contains(keyCommands, words[0]) {
		return d.answerForKey(node, words)
	}
	switch words[0] {
	case "PING":
		return resp.AppendSimple(nil, "PONG")
	case "INFO":
		return resp.AppendBulk(nil, d.info(node))
	case "CONFIG":
		return d.config(words)
	case "CLUSTER":
		return d.cluster(node, words)
	case "DFLYCLUSTER":
		return d.dflycluster(node, words)
	case "DBSIZE":
		return resp.AppendInt(nil, int64(len(m.keys)))
	case "SCAN":
		return List(resp.AppendBulk(nil, "0"), Fields(slices.Sorted(maps.Keys(m.keys))...))
	case "MEMORY": // USAGE: the table holds short names and values itself
		return resp.AppendInt(nil, 0)
	case "FUNCTION":
		return resp.AppendError(nil, "ERR wrong number of arguments for 'function' command")
	}
	return resp.AppendError(nil, "ERR unknown command `"+words[0]+"`")
}

// refusalOfKey returns an error reply if a command on a key is malformed, or the node does not serve the key's slot.
func (d *Dragonfly) refusalOfKey(node int, words []string) []byte {
	if len(words) < 2 || words[0] == "SET" && len(words) < 3 {
		return resp.AppendError(nil, "ERR wrong number of arguments for '"+strings.ToLower(words[0])+"' command")
	}
	s := slot.Of([]byte(words[1]))
	if d.members[node].shards == nil {
		return resp.AppendError(nil, "ERR Cluster is not yet configured")
	}
	if at, moved := d.route(node, s); moved {
		return resp.AppendError(nil, fmt.Sprintf("MOVED %d %s", s, d.Nodes[at].Addr()))
	}
	return nil
}

// answerForKey runs a command on a key.
func (d *Dragonfly) answerForKey(node int, words []string) []byte {
	m, key := d.members[node], words[1]
	s := slot.Of([]byte(key))
	value, held := m.keys[key]
	switch words[0] {
	case "SET":
		m.keys[key] = words[2]
		m.writes[s]++
		return OK()
	case "GET":
		if !held {
			return []byte("$-1\r\n")
		}
		m.reads[s]++
		return resp.AppendBulk(nil, value)
	case "STRLEN":
		return resp.AppendInt(nil, int64(len(value)))
	case "TYPE", "DUMP", "PTTL", "PEXPIRETIME":
		return describe(words[0], value, held)
	}
	if !held {
		return resp.AppendInt(nil, 0)
	}
	if words[0] == "DEL" {
		delete(m.keys, key)
		m.writes[s]++
	}
	return resp.AppendInt(nil, 1)
}

// describe returns the reply to a command that describes a key. No key expires.
func describe(command, value string, held bool) []byte {
	switch {
	case command == "TYPE" && held:
		return resp.AppendSimple(nil, "string")
	case command == "TYPE":
		return resp.AppendSimple(nil, "none")
	case command == "DUMP" && held:
		return resp.AppendBulk(nil, string(rdb.AppendDump(nil, rdb.TypeString, []byte(value))))
	case command == "DUMP":
		return []byte("$-1\r\n")
	case held:
		return resp.AppendInt(nil, -1)
	}
	return resp.AppendInt(nil, -2)
}

// route returns the node to which a node sends clients for a slot. After a
// finished migration, the destination serves the slot and the source does not,
// whatever the configuration contains.
func (d *Dragonfly) route(node int, s slot.Slot) (at int, moved bool) {
	m := d.members[node]
	for _, move := range m.out {
		if move.state == "FINISHED" && contains(move.order.Ranges, s) {
			return move.peer, true
		}
	}
	for _, move := range m.in {
		if move.state == "FINISHED" && contains(move.order.Ranges, s) {
			return node, false
		}
	}
	if d.Emulated || m.configured(d.Nodes[node].ID, s) {
		return node, false
	}
	for _, shard := range m.shards {
		if contains(shard.Ranges, s) {
			return d.index(shard.Master.ID), true
		}
	}
	return node, false
}

// cluster returns the reply to a CLUSTER command. Dragonfly supports only a few
// CLUSTER subcommands, and only KEYSLOT takes an argument.
func (d *Dragonfly) cluster(node int, words []string) []byte {
	m := d.members[node]
	sub := strings.Join(words[1:min(2, len(words))], "")
	switch {
	case sub == "MYID":
		return resp.AppendSimple(nil, d.Nodes[node].ID)
	case sub == "INFO":
		return resp.AppendBulk(nil, "cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\n\r\n")
	case len(words) > 2:
		return resp.AppendError(nil, "ERR wrong number of arguments for 'cluster "+strings.ToLower(sub)+"' command")
	case sub != "NODES" && sub != "SHARDS":
		return resp.AppendError(nil, "ERR Unknown subcommand or wrong number of arguments for '"+sub+"'. Try CLUSTER HELP.")
	case m.shards == nil:
		return resp.AppendError(nil, "ERR Cluster is not yet configured")
	case sub == "NODES":
		return resp.AppendBulk(nil, d.view(node))
	}
	return d.shards(m)
}

// view returns the reply to CLUSTER NODES. It contains neither moving slots nor
// hidden replicas.
func (d *Dragonfly) view(node int) string {
	var text strings.Builder
	line := func(n dflyNode, role, of string) {
		myself, link := "", "connected"
		if n.ID == d.Nodes[node].ID {
			myself = "myself,"
		}
		if n.Health == healthFail {
			link = "disconnected"
		}
		fmt.Fprintf(&text, "%s %s:%d@%d %s%s %s 0 0 0 %s", n.ID, n.IP, n.Port, n.Port, myself, role, of, link)
	}
	if d.Emulated {
		line(*d.node(node), "master", "-")
		return text.String() + " 0-16383\n\r\n"
	}
	for _, shard := range d.members[node].shards {
		line(*shard.Master, "master", "-")
		for _, r := range shard.Ranges {
			text.WriteByte(' ')
			text.WriteString(slot.Range{First: slot.Slot(r.Start), Last: slot.Slot(r.End)}.String())
		}
		text.WriteByte('\n')
		for _, replica := range *shard.Replicas {
			if replica.Health != healthHidden {
				line(replica, "slave", shard.Master.ID)
				text.WriteByte('\n')
			}
		}
	}
	return text.String() + "\r\n"
}

// shards returns the reply to CLUSTER SHARDS, which contains the health of
// replicas.
func (d *Dragonfly) shards(m *member) []byte {
	list := resp.AppendArray(nil, len(m.shards))
	for _, shard := range m.shards {
		list = resp.AppendArray(resp.AppendBulk(resp.AppendArray(list, 4), "slots"), 2*len(shard.Ranges))
		for _, r := range shard.Ranges {
			list = resp.AppendInt(resp.AppendInt(list, int64(r.Start)), int64(r.End))
		}
		nodes := []dflyNode{*shard.Master}
		for _, replica := range *shard.Replicas {
			if replica.Health != healthHidden {
				nodes = append(nodes, replica)
			}
		}
		list = resp.AppendArray(resp.AppendBulk(list, "nodes"), len(nodes))
		for i, n := range nodes {
			role := "replica"
			if i == 0 {
				role = "master"
			}
			list = resp.AppendArray(list, 14)
			for _, text := range []string{"id", n.ID, "endpoint", n.IP, "ip", n.IP, "port"} {
				list = resp.AppendBulk(list, text)
			}
			list = resp.AppendBulk(resp.AppendBulk(resp.AppendInt(list, int64(n.Port)), "role"), role)
			list = resp.AppendInt(resp.AppendBulk(list, "replication-offset"), 0)
			list = resp.AppendBulk(resp.AppendBulk(list, "health"), cmp.Or(n.Health, "online"))
		}
	}
	return list
}

func (d *Dragonfly) dflycluster(node int, words []string) []byte {
	m := d.members[node]
	sub := strings.Join(words[1:min(2, len(words))], "")
	switch {
	case d.Emulated:
		return resp.AppendError(nil, "ERR Cluster is disabled. Use --cluster_mode=yes to enable.")
	case sub == "CONFIG" && len(words) == 3:
		if !d.configure(node, words[2]) {
			return resp.AppendError(nil, "ERR Invalid cluster configuration.")
		}
		return OK()
	case sub == "GETSLOTINFO":
		return d.slotInfo(m, words[2:])
	case sub == "SLOT-MIGRATION-STATUS":
		return d.status(node, words[2:])
	}
	return resp.AppendError(nil, "ERR Unknown subcommand or wrong number of arguments for '"+sub+"'. Try DFLYCLUSTER HELP.")
}

// slotInfo returns the reply to DFLYCLUSTER GETSLOTINFO. Its counts include
// only requests that found a key.
func (d *Dragonfly) slotInfo(m *member, words []string) []byte {
	if len(words) < 2 {
		return resp.AppendError(nil, "ERR syntax error")
	}
	counts := map[slot.Slot]int64{}
	for key := range m.keys {
		counts[slot.Of([]byte(key))]++
	}
	ranges, err := slot.ParseRanges(strings.Join(words[1:], " "), slot.DefaultCount)
	if err != nil {
		return resp.AppendError(nil, "ERR Invalid slot id")
	}
	slots := slices.Collect(slot.In(ranges))
	list := resp.AppendArray(nil, len(slots))
	for _, s := range slots {
		list = resp.AppendInt(resp.AppendArray(list, 9), int64(s))
		for _, field := range []struct {
			name  string
			value int64
		}{{"key_count", counts[s]}, {"total_reads", m.reads[s]}, {"total_writes", m.writes[s]}, {"memory_bytes", 36 * counts[s]}} {
			list = resp.AppendInt(resp.AppendBulk(list, field.name), field.value)
		}
	}
	return list
}

// status returns the reply to DFLYCLUSTER SLOT-MIGRATION-STATUS. Incoming
// migrations come first. If peer is not empty, it returns only the migrations
// with that node.
func (d *Dragonfly) status(node int, peer []string) []byte {
	var entries [][]byte
	add := func(direction string, move *dflyMove) {
		id := d.Nodes[move.peer].ID
		if len(peer) > 0 && peer[0] != id {
			return
		}
		message := cmp.Or(move.message, "0")
		entry := resp.AppendBulk(resp.AppendBulk(resp.AppendBulk(resp.AppendArray(nil, 6), direction), id), move.state)
		entry = resp.AppendBulk(resp.AppendInt(entry, move.keys), message)
		entries = append(entries, resp.AppendBulk(entry, rangesText(move.order.Ranges)))
	}
	for _, move := range d.members[node].in {
		add("in", move)
	}
	for _, move := range d.members[node].out {
		d.step(node, move)
		add("out", move)
	}
	return List(entries...)
}

// config returns the reply to CONFIG GET. Dragonfly has only a few of Redis's
// settings.
func (d *Dragonfly) config(words []string) []byte {
	known := map[string]string{"maxmemory": "19622517145", "maxclients": "64000"}
	if value, ok := known[words[len(words)-1]]; ok && words[1] == "GET" {
		return Fields(words[len(words)-1], value)
	}
	return List()
}

// info returns the reply to INFO, with the fields that this program reads.
func (d *Dragonfly) info(node int) string {
	role, replicas := "master", ""
	if node >= d.primaries && !d.members[node].promoted {
		role = "slave"
	}
	if node == 0 {
		for i, n := range d.Nodes[d.primaries:] {
			replicas += fmt.Sprintf("slave%d:ip=%s,port=%d,state=online,lag=0\r\n", i, n.Host, n.Port)
		}
	}
	replicas = fmt.Sprintf("connected_slaves:%d\r\n%s", strings.Count(replicas, "\n"), replicas)
	return "# Server\r\nredis_version:7.4.0\r\ndragonfly_version:df-v1.40.1\r\nredis_mode:cluster\r\n" +
		"thread_count:1\r\nuptime_in_seconds:45\r\n\r\n# Replication\r\nrole:" + role + "\r\n" + replicas +
		"\r\n# Keyspace\r\ndb0:keys=" + strconv.Itoa(len(d.members[node].keys)) + ",expires=0,hits=1,misses=1,hit_ratio=50.00,avg_ttl=-1\r\n\r\n" +
		"# Cpu\r\nused_cpu_sys:1.3393\r\nused_cpu_user:0.782730\r\n\r\n# Cluster\r\ncluster_enabled:1\r\n\r\n"
}

// RequirePipelinedSlotInfo makes each node hold back its reply to DFLYCLUSTER GETSLOTINFO until it gets
// another command. A real Dragonfly answers a lone one too, but with a write for each word.
func (d *Dragonfly) RequirePipelinedSlotInfo() {
	held := map[int][]byte{}
	d.Answers(func(node int, words []string) []byte {
		replies := append(held[node], d.answer(node, words)...)
		delete(held, node)
		if len(words) > 1 && words[1] == "GETSLOTINFO" {
			held[node] = replies
			return nil
		}
		return replies
	})
}
