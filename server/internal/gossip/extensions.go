package gossip

import (
	"cmp"
	"slices"
)

// banMillis is how long gossip is prevented from re-adding a node that an
// operator has removed with CLUSTER FORGET. Within that time, the operator has
// to remove the node from all other nodes too.
const banMillis = 60_000

// ban prevents gossip from bringing back a removed node.
type ban struct {
	id    string
	until int64
}

// ban removes a node, and ignores gossip about it until the given time.
func (m *Machine) ban(n *node, until int64) {
	m.banned = append(slices.DeleteFunc(m.banned, func(b ban) bool { return b.id == n.id }), ban{n.id, until})
	m.remove(n)
}

func (m *Machine) isBanned(id string) bool {
	if len(m.banned) == 0 {
		return false
	}
	m.banned = slices.DeleteFunc(m.banned, func(b ban) bool { return b.until < m.now() })
	return slices.ContainsFunc(m.banned, func(b ban) bool { return b.id == id })
}

// addExtensions adds the extensions to a message: the fields that older
// versions of Redis do not understand.
func (m *Machine) addExtensions(msg *Message) {
	msg.Hostname, msg.Nodename, msg.ShardID = m.self.hostname, m.self.nodename, m.self.shardID
	for _, b := range m.banned {
		if left := seconds(b.until - m.now()); left > 0 {
			msg.Forgotten = append(msg.Forgotten, Forgotten{b.id, left})
		}
	}
}

// applyExtensions applies the extensions in another node's message.
func (m *Machine) applyExtensions(sender *node, msg *Message) {
	for _, f := range msg.Forgotten {
		if n := m.byID[f.ID]; n != nil && n != m.self && n != m.self.of && n != sender {
			m.note("Node %s is removed because node %s has forgotten it.", n.id, sender.id)
			m.ban(n, m.now()+f.Seconds*1000)
		}
	}
	shard := msg.ShardID
	if primary := sender.shardPrimary(); shard == "" && primary != nil {
		shard = primary.shardID
	}
	shard = cmp.Or(shard, sender.shardID)
	if sender.hostname == msg.Hostname && sender.nodename == msg.Nodename && sender.shardID == shard {
		return
	}
	sender.hostname, sender.nodename, sender.shardID = msg.Hostname, msg.Nodename, shard
	if sender == m.self.of {
		m.self.shardID = shard
	}
	m.save()
	m.mapChanged()
}
