package raft

import (
	"fmt"

	consensus "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Message is a message from one node to another. At most one of its parts is
// set. A Message without a part stands for a new connection.
type Message struct {
	From    uint64 // number of the sender
	For     uint64 // number of the node that the sender expects at this address; 0: any node
	Cluster string // id of the sender's cluster; "": it has none yet, or does not say
	Origin  Origin // set by the receiving side

	Raft  *pb.Message
	Beat  *Beat
	Grant *Grant
	Join  *Node // a node that asks to join the cluster
	// Relayed is a message that travels through a third node; see relay.go. Its From
	// and For name the two ends.
	Relayed *Message

	Behind []uint64 // with Join: nodes that wait for the sender; see joining.go
}

// Letter is a message with its receiver.
type Letter struct {
	To   uint64 // number of the receiver; 0: any node at Addr
	Addr string // address of the receiver's cluster bus; "": ask Machine.Addr
	Message
}

// Beat is a node's regular report to the leader. It also asks for a new lease.
type Beat struct {
	ID    string `json:"id"`
	Nanos int64  `json:"nanos"` // the node's clock
	Seen  int64  `json:"seen"`  // the leader's clock in the last Grant
	// Term is the term of the current leader. Before is the time since the node
	// last answered a leader of an earlier term.
	Term   uint64 `json:"term"`
	Before int64  `json:"before"`
	Fresh  bool   `json:"fresh,omitempty"` // the node has had no lease since it started
	Copy

	TimeoutMillis int64             `json:"timeout,omitempty"`  // the node timeout of the node's settings; 0: it does not say
	Sees          string            `json:"sees,omitempty"`     // the leader's host, as the node sees it
	Routes        map[string]string `json:"routes,omitempty"`   // bus addresses that differ from the state's, by id
	Forgot        bool              `json:"forgot,omitempty"`   // the node has lost entries that it had acknowledged
	Replaces      string            `json:"replaces,omitempty"` // the primary that an operator wants this node to replace

	PrimaryReached int64   `json:"primaryReached,omitempty"` // the last offset of the node's primary that a leader has reported
	Copied         []int64 `json:"copied,omitempty"`         // see Machine.copiedOffsets
	Relay          bool    `json:"relay,omitempty"`          // a receiver that does not lead shall pass the beat on to the leader
}

// Grant is the leader's answer to a Beat. It may contain a lease.
type Grant struct {
	Nanos int64 `json:"nanos"` // copied from the Beat: the lease begins at that time
	Lease int64 `json:"lease"` // length in nanoseconds; 0: no lease
	// Index is the last decision that the leader has made. The lease begins
	// only when the node has applied that decision.
	Index uint64 `json:"index"`
	Clock int64  `json:"clock"` // the leader's clock
	// Refused is the reason why the node cannot be part of the cluster, or "".
	Refused string  `json:"refused,omitempty"`
	Offsets []int64 `json:"offsets,omitempty"` // replication offsets, by index in State.Nodes
	Ask     bool    `json:"ask,omitempty"`     // the leader wants a Beat now; the Grant contains no lease
	Sees    string  `json:"sees,omitempty"`    // the node's host, as the leader sees it
	Guard   Guard   `json:"guard,omitempty"`

	Copied   []int64   `json:"copied,omitempty"` // see Machine.copiedOffsets
	Warnings []Warning `json:"warnings,omitempty"`
	Withheld string    `json:"withheld,omitempty"` // why there is no lease, as a Warning.Text; "": the reason is brief
	Relayed  bool      `json:"relayed,omitempty"`  // the Beat has come through another node
}

// unmarshal parses an encoded membership change.
func unmarshal(data []byte, into pb.ConfChangeI) error {
	if err := proto.Unmarshal(data, into.(proto.Message)); err != nil {
		return fmt.Errorf("change of the cluster's members: %w", err)
	}
	return nil
}

// send adds a message to the effects of the step.
func (m *Machine) send(to uint64, msg Message) {
	m.effects.Send = m.appendLetters(m.effects.Send, to, msg)
}

// ask makes another node send a Beat now.
func (m *Machine) ask(id string) {
	if id != m.self.ID {
		m.send(Number(id), Message{Grant: &Grant{Ask: true, Clock: m.now}})
	}
}

// askAll makes all living nodes send a Beat now.
func (m *Machine) askAll() {
	for _, n := range m.state.Nodes {
		if !n.Failed {
			m.ask(n.ID)
		}
	}
}

// letter addresses a message.
func (m *Machine) letter(to uint64, msg Message) Letter {
	msg.From = Number(m.self.ID)
	msg.For = to
	msg.Cluster = m.Cluster()
	return Letter{To: to, Message: msg}
}

// Receive handles a message from another node.
func (m *Machine) Receive(l Local, msg Message) {
	m.step(l)
	m.receive(msg, false)
}

// receive handles a message. relayed means that it has come through a third node.
func (m *Machine) receive(msg Message, relayed bool) {
	if !m.isAddressee(&msg) || !m.detectLostEntries(&msg) {
		return
	}
	m.learnRoutes(&msg)
	switch {
	case msg.Raft != nil:
		_ = m.node.Step(msg.Raft) // an error means that the message is outdated
		if kind := msg.Raft.GetType(); kind == pb.MsgHeartbeat || kind == pb.MsgApp || kind == pb.MsgSnap {
			m.follows(msg.Raft.GetTerm())
		}
		m.checkLeader()
	case msg.Beat != nil:
		m.answerBeat(msg.From, msg.Beat, relayed)
	case msg.Grant != nil:
		if !relayed && !msg.Grant.Relayed && !msg.Grant.Ask {
			m.lease.direct = m.now
		}
		m.granted(msg.Grant)
	case msg.Relayed != nil:
		m.receiveRelayed(&msg)
	case msg.Join != nil:
		m.admit(&msg)
	}
}

// Lost records that messages to a node were lost.
func (m *Machine) Lost(l Local, to uint64, snapshot bool) {
	m.step(l)
	if m.leading == nil {
		return
	}
	m.node.ReportUnreachable(to)
	if snapshot {
		m.node.ReportSnapshot(to, consensus.SnapshotFailure)
	}
}

// SnapshotSent records that a snapshot was sent to a node.
func (m *Machine) SnapshotSent(l Local, to uint64) {
	m.step(l)
	if m.leading != nil {
		m.node.ReportSnapshot(to, consensus.SnapshotFinish)
	}
}
