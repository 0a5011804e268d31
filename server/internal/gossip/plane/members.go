package plane

import (
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/topology"
)

// Members returns all known nodes, with this node first.
func (p *Plane) Members() []topology.Member {
	p.mu.Lock()
	members := p.machine.Members()
	p.mu.Unlock()
	offset, _, _ := p.config.Node.Replication()
	all := make([]topology.Member, len(members))
	for i := range members {
		m := &members[i]
		is := func(f gossip.Flags) bool { return m.Flags&f != 0 }
		all[i] = m.Member
		all[i].Myself, all[i].Primary, all[i].Replica = is(gossip.Myself), is(gossip.Primary), is(gossip.Replica)
		all[i].Suspected, all[i].Failed, all[i].Handshake = is(gossip.Suspected), is(gossip.Failed), is(gossip.Handshake)
		all[i].AddressUnknown, all[i].NoFailover = is(gossip.NoAddress), is(gossip.NoFailover)
	}
	all[0].Offset = offset
	return all
}

// messageTypes holds the names of message types in CLUSTER INFO.
var messageTypes = [...]string{
	gossip.Ping: "ping", gossip.Pong: "pong", gossip.Meet: "meet", gossip.Fail: "fail", gossip.Publish: "publish",
	gossip.AuthRequest: "auth-req", gossip.AuthAck: "auth-ack", gossip.Update: "update", gossip.PauseStart: "mfstart",
	gossip.Module: "module", gossip.PublishShard: "publishshard",
}

// Traffic returns the numbers of sent and received messages of each type.
func (p *Plane) Traffic() []topology.Traffic {
	p.mu.Lock()
	defer p.mu.Unlock()
	stats := p.machine.Stats()
	all := make([]topology.Traffic, len(messageTypes))
	for i, name := range messageTypes {
		all[i] = topology.Traffic{Type: name, Sent: stats.Sent[i], Received: stats.Received[i]}
	}
	return all
}

// Cut returns the number of links that were closed because their send queues
// overflowed.
func (p *Plane) Cut() int64 {
	if links := p.links.Load(); links != nil {
		return int64(links.Traffic().Overflowed)
	}
	return 0
}

// BytesSent returns the size of all messages that this node has sent.
func (p *Plane) BytesSent() int64 {
	if links := p.links.Load(); links != nil {
		return int64(links.Traffic().BytesSent)
	}
	return 0
}
