package raft

import (
	"fmt"
	"net/netip"
	"slices"

	"slotbench/internal/redis/slot"
)

// Apply returns the state after a command, and the command's answer. A refused
// command only increments Decisions.
func (s *State) Apply(c *Command) (*State, Answer) {
	if at := slices.IndexFunc(s.Answers, func(a Answer) bool { return a.Command == c.ID }); at >= 0 {
		return s, s.Answers[at]
	}
	next := s.clone()
	next.Decisions++
	a := Answer{Command: c.ID}
	operation, refusal := next.carryOut(c)
	if refusal != nil {
		next = s.clone() // undoes the changes made before the refusal
		next.Decisions++
	}
	a.Operation, a.Refusal = operation, refusal
	next.Answers = latest(next.Answers, a, maxAnswers)
	return next, a
}

func refuse(r Reason, format string, args ...any) *Refusal {
	return &Refusal{r, fmt.Sprintf(format, args...)}
}

// carryOut carries out a command on this state, which must be a copy.
func (s *State) carryOut(c *Command) (operation uint64, refusal *Refusal) {
	if s.Decisions-c.Since > maxAnswers { // the command may have been carried out before, and its answer forgotten
		return 0, refuse(Unavailable, "the proposal is too old, as too many other commands were applied since: try again")
	}
	switch {
	case c.Join != nil:
		return 0, s.join(*c.Join)
	case c.Readdress != nil:
		return 0, s.readdress(*c.Readdress)
	case c.Mark != nil:
		return 0, s.mark(*c.Mark)
	case c.Replicate != nil:
		return 0, s.replicate(*c.Replicate)
	case c.HandOver != nil:
		return 0, s.handOver(*c.HandOver)
	case c.Promote != nil:
		return 0, s.promote(*c.Promote, c.AtMillis)
	case c.Remove != nil:
		return s.remove(*c.Remove, c.AtMillis)
	case c.Drop != nil:
		return 0, s.dropLeaving(*c.Drop, c.AtMillis)
	case c.Reassign != nil:
		return s.reassign(*c.Reassign, c.AtMillis)
	case c.Rename != nil:
		s.Name = c.Rename.Name
		return 0, nil
	case c.Pace != nil:
		former := max(s.Pace.FormerMillis, s.Pace.TimeoutMillis, c.Pace.TimeoutMillis)
		if c.Pace.Over {
			former = max(s.Pace.TimeoutMillis, c.Pace.TimeoutMillis)
		}
		s.Pace = Pace{c.Pace.TimeoutMillis, former}
		return 0, nil
	case c.Allocate != nil:
		return s.allocate(*c.Allocate, c.AtMillis)
	case c.Take != nil:
		return s.take(*c.Take, c.AtMillis)
	case c.GiveUp != nil:
		return 0, s.giveUp(*c.GiveUp, c.AtMillis)
	case c.Own != nil:
		return 0, s.own(*c.Own)
	case c.Shift != nil:
		return 0, s.shift(*c.Shift)
	}
	return 0, refuse(Invalid, "an empty command")
}

// known returns the index of the node with the given id, or a refusal if there
// is none.
func (s *State) known(id string) (at int, refusal *Refusal) {
	at = s.Index(id)
	if at < 0 {
		return at, refuse(Unknown, "Unknown node %s", id)
	}
	return at, nil
}

// primary returns the index of the primary with the given id, or a refusal if
// there is none.
func (s *State) primary(id string) (at int, refusal *Refusal) {
	at, refusal = s.known(id)
	if refusal == nil && s.Nodes[at].Of != "" {
		return at, refuse(Conflict, "node %s is a replica, and only primaries own slots", id)
	}
	return at, refusal
}

func (s *State) join(n Node) *Refusal {
	switch {
	case s.WasRemoved(n.ID):
		return refuse(Conflict, "node %s was removed from the cluster: CLUSTER RESET HARD gives it a new id, with which it can join", n.ID)
	case s.Index(n.ID) >= 0:
		return s.readdress(n)
	case len(s.Nodes) == MaxNodes:
		return refuse(Conflict, "the cluster has %d nodes, and cannot have more", MaxNodes)
	case n.Host == "":
		return refuse(Invalid, "node %s has no address", n.ID)
	}
	n.Of, n.Epoch, n.Failed, n.HandingTo = "", 0, false, ""
	s.Nodes = append(s.Nodes, n)
	return nil
}

// readdress stores a node's current address.
func (s *State) readdress(n Node) *Refusal {
	at, refusal := s.known(n.ID)
	if refusal != nil {
		return refusal
	}
	old := s.Nodes[at]
	if n.Host != "" && IsLocal(old.Host) && !IsLocal(n.Host) {
		for i := range s.Nodes { // all nodes with a local address are on the same machine as n
			if IsLocal(s.Nodes[i].Host) {
				s.Nodes[i].Host = n.Host
			}
		}
	}
	s.Nodes[at] = old.Readdressed(n)
	return nil
}

// IsLocal reports whether a host is an address that only its own machine can
// reach.
func IsLocal(host string) bool {
	address, err := netip.ParseAddr(host)
	return err == nil && address.IsLoopback()
}

// mark records that a node has failed, or that it is back.
func (s *State) mark(m Mark) *Refusal {
	at, refusal := s.known(m.Node)
	if refusal == nil {
		s.Nodes[at].Failed = m.Failed
	}
	return refusal
}

// replicate makes a node a replica. The node's own replicas then follow the
// same primary.
func (s *State) replicate(r Replicate) *Refusal {
	of, refusal := s.known(r.Of)
	if refusal != nil {
		return refusal
	}
	at, refusal := s.known(r.Node)
	switch {
	case refusal != nil:
		return refusal
	case at == of:
		return refuse(Conflict, "Can't replicate myself")
	case s.Nodes[of].Of != "":
		return refuse(Conflict, "I can only replicate a master, not a replica.")
	case slices.Contains(s.Owners, int16(at)), slices.ContainsFunc(s.Moves, func(m Move) bool { return m.Target == r.Node }):
		return refuse(Conflict, "To set a master the node must be empty and without assigned slots.")
	case s.leaving(r.Of):
		return refuse(Conflict, "node %s is about to leave the cluster", r.Of)
	}
	s.Nodes[at].Of, s.Nodes[at].HandingTo = r.Of, ""
	for _, i := range s.Replicas(r.Node) {
		s.Nodes[i].Of = r.Of
	}
	for i := range s.Nodes {
		if s.Nodes[i].HandingTo == r.Node && s.Nodes[i].ID != r.Of {
			s.Nodes[i].HandingTo = ""
		}
	}
	return nil
}

// PrimaryFailed is the text with which a HandOver from a failed primary is refused.
const PrimaryFailed = "Master is down or failed, please use CLUSTER FAILOVER FORCE"

// handOver begins or ends the handover of a primary to its replica.
func (s *State) handOver(h HandOver) *Refusal {
	at, refusal := s.known(h.To)
	if refusal != nil {
		return refusal
	}
	of := s.Index(s.Nodes[at].Of)
	switch {
	case h.Cancel:
		s.cancelHandover(h.To)
		return nil
	case of < 0:
		return refuse(Conflict, "You should send CLUSTER FAILOVER to a replica")
	case s.Nodes[of].Failed:
		return refuse(Conflict, PrimaryFailed)
	case s.Nodes[of].HandingTo != "" && s.Nodes[of].HandingTo != h.To:
		return refuse(Conflict, "node %s is handing over to %s", s.Nodes[of].ID, s.Nodes[of].HandingTo)
	}
	if s.Nodes[of].HandingTo == "" {
		s.Nodes[of].HandingTo, s.Nodes[of].HandingAt = h.To, s.Decisions
	}
	return nil
}

// cancelHandover ends the handover to a replica, if there is one.
func (s *State) cancelHandover(to string) {
	for i := range s.Nodes {
		if s.Nodes[i].HandingTo == to {
			s.Nodes[i].HandingTo = ""
		}
	}
}

// promote makes a replica the primary, and its former primary a replica.
func (s *State) promote(p Promote, atMillis int64) *Refusal {
	at, refusal := s.known(p.Node)
	if refusal != nil {
		return refusal
	}
	old := s.Index(p.For)
	switch {
	case old < 0 || s.Nodes[at].Of != p.For:
		return refuse(Conflict, "node %s is not a replica of %s", p.Node, p.For)
	case !s.Nodes[old].Failed && s.Nodes[old].HandingTo != p.Node:
		return refuse(Conflict, "node %s is alive", p.For)
	}
	for _, id := range []string{p.For, p.Node} { // a request to remove either node was made for its former role
		if o := s.removal(id); o != nil {
			s.fail(o.ID, "node "+p.Node+" has replaced "+p.For+": repeat the removal for the node that should leave", atMillis)
		}
	}
	for i, owner := range s.Owners {
		if int(owner) == old {
			s.Owners[i] = int16(at)
		}
	}
	for _, i := range s.Replicas(p.For) {
		s.Nodes[i].Of = p.Node
	}
	s.Nodes[at].Of, s.Nodes[at].Epoch, s.Nodes[at].HandingTo = "", s.Decisions, ""
	s.Nodes[old].Of, s.Nodes[old].HandingTo = p.Node, ""
	for i := range s.Moves {
		m := &s.Moves[i]
		switch p.For {
		case m.Source:
			m.Source, m.Try = p.Node, m.Try+1
		case m.Target:
			m.Target, m.Try = p.Node, m.Try+1
		}
	}
	s.closeSlotsOf(p.For)
	return nil
}

// closeSlotsOf closes the open slots whose source or target is the given node.
func (s *State) closeSlotsOf(id string) {
	s.Open = slices.DeleteFunc(s.Open, func(o Open) bool { return o.Source == id || o.Target == id })
}

// dropLeaving completes the removal of a node.
func (s *State) dropLeaving(d Drop, atMillis int64) *Refusal {
	if !s.MayLeave(d.Node) {
		return refuse(Conflict, "node %s is not ready to leave", d.Node)
	}
	o := s.removal(d.Node)
	o.State, o.Error, o.EndedMillis = Done, "", atMillis
	s.drop(d.Node)
	s.forgetOperations()
	return nil
}

// drop removes a node without slots. Each of its replicas then follows the
// primary that has the fewest replicas.
func (s *State) drop(id string) {
	at := s.Index(id)
	if at < 0 {
		return
	}
	s.closeSlotsOf(id)
	for _, i := range s.Replicas(id) {
		s.Nodes[i].Of = ""
		if best := s.fewestReplicas(id, s.Nodes[i].ID); best >= 0 {
			s.Nodes[i].Of = s.Nodes[best].ID
		}
	}
	s.cancelHandover(id)
	s.Nodes = slices.Delete(s.Nodes, at, at+1)
	for i, owner := range s.Owners {
		switch {
		case int(owner) == at:
			s.Owners[i] = slot.NoOwner
		case int(owner) > at:
			s.Owners[i]--
		}
	}
	s.Removed = latest(s.Removed, id, maxRemoved)
}

// fewestReplicas returns the index of the primary with the fewest replicas, or
// -1 if there is none. It ignores primaries without slots and the nodes with
// the given ids.
func (s *State) fewestReplicas(except ...string) (best int) {
	best = -1
	least := 0
	slots := s.Owners.Count(len(s.Nodes))
	for i, n := range s.Nodes {
		if n.Of != "" || slots[i] == 0 || slices.Contains(except, n.ID) {
			continue
		}
		if replicas := len(s.Replicas(n.ID)); best < 0 || replicas < least {
			best, least = i, replicas
		}
	}
	return best
}
