package raft

import (
	"slices"

	consensus "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// maxVoters is the largest number of nodes that vote. The other nodes receive
// all decisions, too.
const maxVoters = 5

// manageMembers brings the Raft membership in line with the state's nodes,
// one change at a time. An odd number of nodes vote: with an even number, the
// failure of half of them would stop the cluster.
func (m *Machine) manageMembers() {
	if m.leading.changing || len(m.members.GetVotersOutgoing()) > 0 {
		return
	}
	changes := m.nextMembers()
	if len(changes) == 0 {
		return
	}
	m.leading.changing = m.node.ProposeConfChange(&pb.ConfChangeV2{Changes: changes}) == nil
}

func change(number uint64, kind pb.ConfChangeType) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(number)}
}

func promote(number uint64) *pb.ConfChangeSingle { return change(number, pb.ConfChangeAddNode) }

func demote(number uint64) *pb.ConfChangeSingle { return change(number, pb.ConfChangeAddLearnerNode) }

// nextMembers returns the next membership change, or nil.
func (m *Machine) nextMembers() []*pb.ConfChangeSingle {
	able := map[uint64]bool{} // by number, for each node of the state: whether it can vote
	staying := 0
	for _, n := range m.state.Nodes {
		number, leaves := Number(n.ID), m.state.MayLeave(n.ID)
		if !m.votes(number) && !slices.Contains(m.members.GetLearners(), number) {
			return []*pb.ConfChangeSingle{demote(number)} // a new node begins without a vote
		}
		able[number] = (!n.Failed || n.ID == m.self.ID) && !leaves
		if !leaves {
			staying++
		}
	}
	self := Number(m.self.ID)
	voters := m.members.GetVoters()
	var good, bad []uint64 // voters besides this node
	for _, v := range voters {
		switch {
		case v == self:
		case able[v]:
			good = append(good, v)
		default:
			bad = append(bad, v)
		}
	}
	spare, left := m.spare(able)
	if left != 0 {
		return []*pb.ConfChangeSingle{change(left, pb.ConfChangeRemoveNode)}
	}
	if !able[self] { // this leader leaves the cluster
		if next := m.successor(good); next != 0 {
			m.node.TransferLeader(next)
		} else if len(good) == 0 && len(spare) > 0 {
			return []*pb.ConfChangeSingle{promote(spare[0])}
		}
		return nil
	}
	want := min(maxVoters, staying)
	want -= 1 - want%2 // make want odd
	more := min(want-len(voters), len(spare))
	more -= 1 - (len(voters)+more)%2 // make the sum with len(voters) odd
	switch {
	case len(bad) > 0 && len(spare) > 0:
		return []*pb.ConfChangeSingle{promote(spare[0]), demote(bad[0])}
	case more > 0:
		var changes []*pb.ConfChangeSingle
		for _, s := range spare[:more] {
			changes = append(changes, promote(s))
		}
		return changes
	case len(bad) > 0 && m.leaves(bad[0]), len(bad) > 0 && (len(voters) > want || len(voters)%2 == 0):
		return []*pb.ConfChangeSingle{demote(bad[0])}
	case len(good) > 0 && (len(voters) > want || len(voters)%2 == 0):
		return []*pb.ConfChangeSingle{demote(good[0])}
	}
	return nil
}

// successor returns the voter that leads after this node, or 0 if no voter has
// answered lately. A leader that waits for its successor makes no decisions, so
// it must not choose a dead node.
func (m *Machine) successor(voters []uint64) (best uint64) {
	most := uint64(0)
	m.node.WithProgress(func(number uint64, _ consensus.ProgressType, p tracker.Progress) {
		if p.RecentActive && p.Match > most && slices.Contains(voters, number) {
			best, most = number, p.Match
		}
	})
	return best
}

// leaves reports whether the node with that number is about to leave the cluster.
func (m *Machine) leaves(number uint64) bool {
	return slices.ContainsFunc(m.state.Nodes, func(n Node) bool { return Number(n.ID) == number && m.state.MayLeave(n.ID) })
}

// spare returns the members that could vote but do not, in the order of their
// numbers. exMember is a member that has left the cluster, or 0.
func (m *Machine) spare(able map[uint64]bool) (fit []uint64, exMember uint64) {
	m.node.WithProgress(func(number uint64, kind consensus.ProgressType, p tracker.Progress) {
		if kind != consensus.ProgressTypeLearner {
			return
		}
		if can, known := able[number]; !known {
			exMember = number
		} else if can && p.RecentActive && p.Match+keptEntries > m.applied {
			fit = append(fit, number)
		}
	})
	return fit, exMember
}
