// Package nodeidentity lets a connection prove which node of a cluster it has reached.
//
// An address does not prove that. A forwarded port, a gateway or a --map rule may lead to
// another node, which answers SCAN, INFO and DBSIZE just as well. So a Roster holds the id
// that the cluster lists for each address, and a new connection asks for CLUSTER MYID.
// Where a service hides that id, the node's keys are the witness (witness.go). A replica
// outside a cluster is known by its run_id (replica.go).
//
// The package opens no connection itself.
package nodeidentity

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// Member is a server of a cluster, as the cluster lists it.
type Member struct {
	slot.Node
	Owned []slot.Range // nil for a replica
	Of    string       // the id of a replica's primary
}

// Roster holds the node that is expected at each announced address. A nil Roster expects
// nothing. Several goroutines may use a Roster.
type Roster struct {
	runID string // see OfReplica; it never changes

	mu      sync.Mutex
	members map[string]Member // by each announced name; the zero Member for a name that several share
	hidden  bool              // CLUSTER MYID does not tell the nodes apart
	proven  map[string]bool   // the announced addresses that have led to their nodes
}

// New returns a Roster with the servers of a cluster.
func New(members []Member) *Roster {
	r := &Roster{members: map[string]Member{}, proven: map[string]bool{}}
	r.Learn(members, "")
	return r
}

// Of returns a Roster with the primaries of a topology.
func Of(t *slot.Topology) *Roster {
	members := make([]Member, len(t.Nodes))
	for i, node := range t.Nodes {
		members[i] = Member{Node: node, Owned: t.Owned(i)}
	}
	return New(members)
}

// Learn records the servers in one node's view of the cluster. They replace those that
// had their addresses before. The node itself, whose id is myself, replaces no other: behind
// NAT, it may know itself by another address than the other nodes do.
func (r *Roster) Learn(members []Member, myself string) {
	if r == nil {
		return
	}
	named := map[string]Member{}
	ids := map[string]bool{}
	repeated := false
	for _, m := range members {
		repeated = repeated || ids[m.ID]
		ids[m.ID] = true
		for _, name := range m.Names() {
			if _, shared := named[name]; shared {
				named[name] = Member{}
			} else {
				named[name] = m
			}
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(named, func(name string, m Member) bool {
		return myself != "" && m.ID == myself && len(r.members) > 0 && r.members[name].ID != myself
	})
	maps.Copy(r.members, named)
	r.hidden = r.hidden || repeated
}

// Members returns the servers that CLUSTER MYID can identify, for a Roster on another
// machine.
func (r *Roster) Members() (members []Member) {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, m := range r.members {
		if !r.hidden && m.ID != "" && name == m.Addr() {
			members = append(members, m)
		}
	}
	return members
}

// Replicas returns the announced addresses of the servers without slots, in sorted order.
func (r *Roster) Replicas() (addrs []string) {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, m := range r.members {
		if len(m.Owned) == 0 && name == m.Addr() {
			addrs = append(addrs, name)
		}
	}
	slices.Sort(addrs)
	return addrs
}

// ShareShard reports whether the servers at two announced addresses are a primary and its replica,
// or replicas of one primary.
func (r *Roster) ShareShard(addr, other string) bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	a, b := r.members[addr], r.members[other]
	return a.ID != "" && b.ID != "" && cmp.Or(a.Of, a.ID) == cmp.Or(b.Of, b.ID)
}

// Expect returns what a connection must prove that reaches the announced address by
// dialing another, or the same.
func (r *Roster) Expect(announced, dialed string) Expected { return Expected{r, announced, dialed} }

// addrOf returns the announced address of the server with an id, or "".
func (r *Roster) addrOf(id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.members {
		if m.ID == id && id != "" {
			return m.Addr()
		}
	}
	return ""
}

// Expected is the node that a connection is meant to reach. It follows the changes of its
// Roster. The zero value accepts any server.
type Expected struct {
	roster            *Roster
	announced, dialed string
}

// member returns the expected server, whose ID is "" if there is none.
func (e Expected) member() (m Member, hidden bool) {
	if e.roster == nil {
		return m, false
	}
	e.roster.mu.Lock()
	defer e.roster.mu.Unlock()
	return e.roster.members[e.announced], e.roster.hidden
}

// HasID reports whether the reply to CLUSTER MYID identifies the node.
func (e Expected) HasID() bool {
	m, hidden := e.member()
	return m.ID != "" && !hidden
}

// CheckID returns a WrongNode unless id is that of the expected node. It is for the
// connections that send a load, and needs HasID.
//
// Nothing updates a Roster during a load. So a new id counts as the node's replacement,
// if the address is the node's own and has led to the node before.
func (e Expected) CheckID(id string) error {
	m, _ := e.member()
	if id == m.ID {
		e.noteProven()
		return nil
	}
	reached := e.roster.addrOf(id)
	if proven, alone := e.history(m); proven && reached == "" && (alone || slices.Contains(m.Names(), e.dialed)) {
		return nil
	}
	return e.wrong(reached, fmt.Sprintf("its id is %.40s", id))
}

// CheckSameID is CheckID for a host name that has got another address. It accepts no
// replacement, since that address may belong to another cluster.
func (e Expected) CheckSameID(id string) error {
	if m, _ := e.member(); id != m.ID {
		return e.wrong(e.roster.addrOf(id), fmt.Sprintf("the name has a new address, where the id is %.40s", id))
	}
	return nil
}

func (e Expected) noteProven() {
	e.roster.mu.Lock()
	defer e.roster.mu.Unlock()
	e.roster.proven[e.announced] = true
}

// history reports whether the address has led to its node before, and whether m is the
// only server of its cluster.
func (e Expected) history(m Member) (proven, alone bool) {
	e.roster.mu.Lock()
	defer e.roster.mu.Unlock()
	alone = true
	for _, other := range e.roster.members {
		alone = alone && other.ID == m.ID
	}
	return e.roster.proven[e.announced], alone
}

// Ask sends commands in one write on a new connection that has logged in, and returns
// their replies. An error reply is a reply.
type Ask func(commands ...[]string) ([]resp.Value, error)

// Prove returns a WrongNode if a connection has reached another node than the expected
// one. It takes one round trip, and a second one when it first finds that ids are hidden.
//
// The only server of a cluster is proven once, and then trusted like a standalone server:
// if it restarts with a new id, as Dragonfly does, no other node can confirm that id.
func (e Expected) Prove(ask Ask) error {
	if e.roster != nil && e.roster.runID != "" {
		return e.roster.proveRun(ask)
	}
	m, hidden := e.member()
	if m.ID == "" {
		return nil
	}
	if proven, alone := e.history(m); proven && alone {
		return nil
	}
	if err := e.prove(m, hidden, ask); err != nil {
		return err
	}
	e.noteProven()
	return nil
}

func (e Expected) prove(m Member, hidden bool, ask Ask) error {
	if hidden {
		_, err := e.askWitnesses(m, ask)
		return err
	}
	replies, err := ask([]string{"CLUSTER", "MYID"})
	if err != nil {
		return err
	}
	if id := replies[0]; id.Err() == nil && e.roster.addrOf(id.Text) != "" {
		return e.CheckID(id.Text)
	}
	hidden, err = e.askWitnesses(m, ask) // the id is refused, made up, or that of another cluster's node
	if hidden && err == nil {
		e.roster.mu.Lock()
		defer e.roster.mu.Unlock()
		e.roster.hidden = true
	}
	return err
}

// WrongNode is the error of a connection that has reached another server than the node
// that the cluster announces at its address.
type WrongNode struct {
	Announced string // the address of the node that was meant
	Dialed    string // the address that was connected to
	Reached   string // the announced address of the node that answered; "" if it is unknown
	Evidence  string
}

// Error names both nodes, and what to check.
func (w WrongNode) Error() string {
	reached := "another server"
	if w.Reached != "" {
		reached = "node " + w.Reached
	}
	return fmt.Sprintf("%s leads to %s instead of node %s (%s): check the forwarded ports, gateways, DNS and TLS names, and --map rules",
		w.Dialed, reached, w.Announced, w.Evidence)
}

func (e Expected) wrong(reached, evidence string) error {
	return WrongNode{Announced: e.announced, Dialed: e.dialed, Reached: reached, Evidence: evidence}
}

// MembersOf returns all primaries and replicas of a view.
func MembersOf(view clusternodes.View) (all []Member) {
	for _, p := range view.Primaries {
		all = append(all, Member{Node: p.Node, Owned: p.Owned})
	}
	for _, r := range view.Replicas {
		all = append(all, Member{Node: r.Node, Of: r.Of})
	}
	return all
}
