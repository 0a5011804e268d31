package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/topology"
)

// clusterMembers returns all cluster nodes that this node knows of. If the
// topology was configured from outside, the nodes exchange no messages, and
// none is ever reported as failed.
func (c *Context) clusterMembers() []topology.Member {
	members := c.knownMembers()
	for i := range members {
		members[i].Slots = c.Store.Count().Protocol(members[i].Slots)
	}
	return members
}

func (c *Context) knownMembers() []topology.Member {
	if g := c.gossip(); g != nil {
		return g.Members()
	}
	m := c.Cluster.Map()
	members := make([]topology.Member, len(m.Nodes()))
	for i, n := range m.Nodes() {
		members[i] = topology.Member{Node: n, Myself: i == m.SelfIndex(), Primary: n.Of == "", Replica: n.Of != "", Linked: true}
	}
	for _, span := range m.Spans() {
		members[span.Owner].Slots = append(members[span.Owner].Slots, span.Range)
	}
	return members
}

// hasData reports whether a replica has loaded its primary's data. If the
// topology was configured from outside, this node cannot find out, and hasData
// returns true.
func (c *Context) hasData(n topology.Member) bool { return n.Offset != 0 || c.gossip() == nil }

func clusterMyID(c *Context) { c.BulkString(c.Cluster.Map().Self().ID) }

func clusterInfo(c *Context) {
	m, members := c.Cluster.Map(), c.clusterMembers()
	assigned, suspected, failed, myEpoch := 0, 0, 0, uint64(0)
	for _, n := range members {
		if n.Myself {
			myEpoch = n.ConfigEpoch
		}
		owned := lists.SumOf(n.Slots, slot.Range.Len)
		assigned += owned
		switch {
		case n.Failed:
			failed += owned
		case n.Suspected:
			suspected += owned
		}
	}
	state := "fail"
	if m.Serves() {
		state = "ok"
	}
	var text strings.Builder
	line := func(name string, value any) { fmt.Fprintf(&text, "%s:%v\r\n", name, value) }
	line("cluster_state", state)
	line("cluster_slots_assigned", assigned)
	line("cluster_slots_ok", assigned-suspected-failed)
	line("cluster_slots_pfail", suspected)
	line("cluster_slots_fail", failed)
	line("cluster_known_nodes", len(members))
	line("cluster_size", m.Size())
	line("cluster_current_epoch", m.CurrentEpoch())
	line("cluster_my_epoch", myEpoch)
	var traffic []topology.Traffic
	cut := int64(0)
	if g := c.gossip(); g != nil {
		traffic, cut = g.Traffic(), g.Cut()
	}
	messages := func(way string, count func(topology.Traffic) int64) {
		sum := int64(0)
		for _, t := range traffic {
			if n := count(t); n > 0 {
				sum += n
				line("cluster_stats_messages_"+t.Type+"_"+way, n)
			}
		}
		line("cluster_stats_messages_"+way, sum)
	}
	messages("sent", func(t topology.Traffic) int64 { return t.Sent })
	messages("received", func(t topology.Traffic) int64 { return t.Received })
	if bus, counts := c.Cluster.(interface{ BytesSent() int64 }); counts && bus.BytesSent() > 0 {
		line("cluster_stats_bytes_sent", bus.BytesSent()) // as in Valkey; a lone node answers as Redis 7.0 does
	}
	line("total_cluster_links_buffer_limit_exceeded", cut)
	if d, more := c.Cluster.(interface{ Details() []topology.Detail }); more {
		for _, detail := range d.Details() {
			line(detail.Name, detail.Value)
		}
	} else if n := c.Store.Count(); n != slot.DefaultCount {
		line("cluster_slots_total", int(n))
	}
	c.Verbatim(text.String())
}

// memberLine returns the line of a node in CLUSTER NODES, without the line
// feed.
func memberLine(n topology.Member) string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s %s:%d@%d", n.ID, n.Host, n.Port, n.BusPort)
	if n.Hostname != "" {
		text.WriteString("," + n.Hostname)
	}
	link := "disconnected"
	if n.Linked || n.Myself {
		link = "connected"
	}
	fmt.Fprintf(&text, " %s %s %d %d %d %s", memberFlags(n), cmp.Or(n.Of, "-"), n.PingSentMillis, n.PongMillis, n.ConfigEpoch, link)
	for _, r := range n.Slots {
		text.WriteString(" " + r.String())
	}
	return text.String()
}

func memberFlags(n topology.Member) string {
	var flags []string
	for _, f := range []struct {
		is   bool
		name string
	}{
		{n.Myself, "myself"}, {n.Primary, "master"}, {n.Replica, "slave"}, {n.Suspected, "fail?"}, {n.Failed, "fail"},
		{n.Handshake, "handshake"}, {n.AddressUnknown, "noaddr"}, {n.NoFailover, "nofailover"},
	} {
		if f.is {
			flags = append(flags, f.name)
		}
	}
	return cmp.Or(strings.Join(flags, ","), "noflags")
}

// clusterNodes replies to CLUSTER NODES, with a line for each node:
//
//	<id> <ip:port@busport> <flags> <primary> <ping sent> <pong received> <epoch> <link> <slots> …
//
// The line of this node also lists the slots that are moving: as [slot->-id] if
// they go to another node, and as [slot-<-id] if they come from one. <primary>
// is "-" for a primary. Each line ends with LF.
func clusterNodes(c *Context) {
	var text strings.Builder
	for _, n := range c.clusterMembers() {
		text.WriteString(memberLine(n))
		if n.Myself {
			text.WriteString(openedText(c.Cluster.Map()))
		}
		text.WriteString("\n")
	}
	c.Verbatim(text.String())
}

func clusterReplicas(c *Context) {
	members := c.clusterMembers()
	primary, ok := c.memberArg(members)
	if !ok {
		return
	}
	if primary.Replica {
		c.Error("ERR The specified node is not a master")
		return
	}
	c.bulkStrings(c.Array, lists.Map(replicasOf(members, primary.ID), memberLine))
}

// memberArg returns the member whose id is the argument after the subcommand.
// If ok is false, memberArg has replied with an error.
func (c *Context) memberArg(members []topology.Member) (n topology.Member, ok bool) {
	for _, n := range members {
		if n.ID == string(c.Args[2]) {
			return n, true
		}
	}
	c.Errorf("ERR Unknown node %s", handler.Excerpt(c.Args[2]))
	return n, false
}

// replicasOf returns the replicas of the node with the given id.
func replicasOf(members []topology.Member, id string) (replicas []topology.Member) {
	for _, n := range members {
		if n.Of == id {
			replicas = append(replicas, n)
		}
	}
	return replicas
}

func clusterSlots(c *Context) {
	m, members := c.Cluster.Map(), c.clusterMembers()
	head, ranges := c.OpenArray(), 0
	for _, span := range m.Spans() {
		owner := m.Nodes()[span.Owner]
		nodes := []topology.Node{owner}
		for _, n := range replicasOf(members, owner.ID) {
			if !n.Failed && c.hasData(n) {
				nodes = append(nodes, n.Node)
			}
		}
		for _, r := range m.Count().Protocol([]slot.Range{span.Range}) {
			c.Array(2 + len(nodes))
			c.ReplyWith(int(r.First), int(r.Last))
			for _, n := range nodes {
				c.slotsNode(n, m.Manners().Endpoint)
			}
			ranges++
		}
	}
	c.CloseArray(head, ranges)
}

// slotsNode writes a node in the format of CLUSTER SLOTS. The preferred form of
// its address (IP address or host name) comes first, and the other forms
// follow.
func (c *Context) slotsNode(n topology.Node, endpoint topology.Endpoint) {
	c.Array(4)
	if endpoint == topology.Unnamed {
		c.Null()
	} else {
		c.BulkString(endpoint.Name(n.Node))
	}
	c.Int(int64(n.Port))
	c.BulkString(n.ID)
	var more []any
	if endpoint != topology.ByAddress {
		more = append(more, "ip", n.Host)
	}
	if endpoint != topology.ByHostname && n.Hostname != "" {
		more = append(more, "hostname", n.Hostname)
	}
	c.Fields(more...)
}

func clusterShards(c *Context) {
	members := c.clusterMembers()
	endpoint := c.Cluster.Map().Manners().Endpoint
	primaries := slices.DeleteFunc(slices.Clone(members), func(n topology.Member) bool { return !n.Primary })
	c.Array(len(primaries))
	for _, primary := range primaries {
		nodes := append([]topology.Member{primary}, replicasOf(members, primary.ID)...)
		c.Fields("slots", func() {
			c.Array(2 * len(primary.Slots))
			for _, r := range primary.Slots {
				c.ReplyWith(int(r.First), int(r.Last))
			}
		}, "nodes", func() {
			c.Array(len(nodes))
			for _, n := range nodes {
				c.shardNode(n, endpoint)
			}
		})
	}
}

// shardNode writes a node in the format of CLUSTER SHARDS.
func (c *Context) shardNode(n topology.Member, endpoint topology.Endpoint) {
	role, health := "master", "online"
	if n.Replica {
		role = "replica"
	}
	switch {
	case n.Failed:
		health = "fail"
	case n.Replica && !c.hasData(n):
		health = "loading"
	}
	fields := []any{"id", n.ID, "port", n.Port}
	if n.TLSPort != 0 {
		fields = append(fields, "tls-port", n.TLSPort)
	}
	fields = append(fields, "ip", n.Host, "endpoint", endpoint.Name(n.Node.Node))
	if n.Hostname != "" {
		fields = append(fields, "hostname", n.Hostname)
	}
	fields = append(fields, "role", role, "replication-offset", n.Offset, "health", health)
	c.Fields(fields...)
}

// clusterLinks replies to CLUSTER LINKS. It reports all buffer sizes as 0,
// since messages stay in the operating system's buffers only for a moment.
func clusterLinks(c *Context) {
	head, links := c.OpenArray(), 0
	link := func(direction, node string, sinceMillis int64) {
		if sinceMillis != 0 {
			c.Fields("direction", direction, "node", node, "create-time", sinceMillis, "events", "r", "send-buffer-allocated", 0, "send-buffer-used", 0)
			links++
		}
	}
	for _, n := range c.clusterMembers() {
		link("to", n.ID, n.LinkSinceMillis)
		link("from", n.ID, n.InLinkSinceMillis)
	}
	c.CloseArray(head, links)
}

func failureReports(c *Context) {
	if n, ok := c.memberArg(c.clusterMembers()); ok {
		c.Int(int64(n.Reports))
	}
}

// openedText returns the slots that are moving from or to this node, in the
// format of CLUSTER NODES.
func openedText(m *topology.Map) string {
	var text strings.Builder
	for _, open := range m.Opened() {
		arrow := "-<-"
		if open.Migrating {
			arrow = "->-"
		}
		for s := range slot.In(m.Count().Protocol([]slot.Range{{First: open.Slot, Last: open.Slot}})) {
			fmt.Fprintf(&text, " [%d%s%s]", s, arrow, m.Nodes()[open.Peer].ID)
		}
	}
	return text.String()
}
