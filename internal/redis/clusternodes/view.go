package clusternodes

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/redis/slot"
)

// View is the state of the cluster that one of its nodes reports.
type View struct {
	Myself    string               // id of the node that was asked; "" if no node is marked as such
	Primaries []Primary            // primaries that have not failed, in the order of the reply
	Replicas  []Replica            // replicas that have not failed, in the order of the reply
	Failed    []Primary            // failed primaries with their slots
	Open      map[slot.Slot]string // slots that the node is migrating or importing, with the id of the other node
	Statuses  map[string]Status    // by id, for every server in the reply
}

// Status holds what one node reports about a server, besides its address and
// slots.
type Status struct {
	Flags   []string // such as "master" and "fail?"
	Epoch   uint64   // the server's configuration epoch
	BusPort int      // 0 if unknown

	PingSent, PongReceived int64 // as in Line
}

// Primary is a node that may own slots.
type Primary struct {
	slot.Node
	Owned []slot.Range
}

// Replica is a node that copies a primary.
type Replica struct {
	slot.Node
	Of string // id of its primary
}

// errNoView means that the input is not a valid reply to CLUSTER NODES.
var errNoView = errors.New("not the text of CLUSTER NODES")

// ParseView parses the reply to CLUSTER NODES. If a node does not have its own address
// yet, the host on its line is empty. ParseView then uses the argument host.
func ParseView(text, host string) (View, error) {
	view := View{Open: map[slot.Slot]string{}, Statuses: map[string]Status{}}
	for line, err := range Lines(text) {
		if err == nil {
			err = view.add(line, host)
		}
		if err != nil {
			return View{}, fmt.Errorf("%w: %w: %.200q", errNoView, err, line.Text)
		}
	}
	if len(view.Primaries) == 0 {
		return View{}, fmt.Errorf("%w: it names no primary", errNoView)
	}
	return view, nil
}

// add adds the server of a line.
func (v *View) add(line Line, host string) error {
	v.Statuses[line.ID] = Status{
		Flags: line.Flags, Epoch: line.Epoch, BusPort: line.BusPort(), PingSent: line.PingSent, PongReceived: line.PongReceived,
	}
	if line.IsMyself() {
		v.Myself = line.ID
	}
	hasRole := line.IsPrimary() || line.IsReplica()
	unreachable := line.Has("noaddr") || line.Has("handshake")
	failedReplica := line.IsReplica() && line.Has("fail")
	if !hasRole || unreachable || failedReplica {
		return nil
	}
	node, err := line.Node()
	if err != nil {
		return err
	}
	if node.Port == 0 {
		return fmt.Errorf("address %q has no port", line.addr)
	}
	node.Host = cmp.Or(node.Host, host)
	if line.IsReplica() {
		v.Replicas = append(v.Replicas, Replica{Node: node, Of: line.Of})
		return nil
	}
	return v.addPrimary(line, node)
}

// addPrimary adds the primary of a line, with its slots.
func (v *View) addPrimary(line Line, node slot.Node) error {
	owned, err := line.Owned()
	if err != nil {
		return err
	}
	open, err := line.Open()
	if err != nil {
		return err
	}
	for _, o := range open {
		v.Open[o.Slot] = o.To
		if o.To == line.ID {
			v.Open[o.Slot] = o.From
		}
	}
	if line.Has("fail") {
		v.Failed = append(v.Failed, Primary{node, owned})
	} else {
		v.Primaries = append(v.Primaries, Primary{node, owned})
	}
	return nil
}

// Owner returns the id of a slot's owner in this view. It returns "" if the
// slot has none.
func (v View) Owner(s slot.Slot) string {
	for _, primary := range v.Primaries {
		if slot.Holds(primary.Owned, s) {
			return primary.ID
		}
	}
	return ""
}

// OwnerEvenIfFailed returns the id of a slot's owner in this view, even if it has failed.
func (v View) OwnerEvenIfFailed(s slot.Slot) string {
	if i := slices.IndexFunc(v.Failed, func(p Primary) bool { return slot.Holds(p.Owned, s) }); i >= 0 {
		return v.Failed[i].ID
	}
	return v.Owner(s)
}

// Claims reports whether the node that was asked says that it owns a slot.
func (v View) Claims(s slot.Slot) bool { return v.Myself != "" && v.Owner(s) == v.Myself }

// OwnEpoch returns the configuration epoch of the node that was asked.
func (v View) OwnEpoch() uint64 { return v.Statuses[v.Myself].Epoch }

// Reaches reports whether the node knows a server, and does not suspect that it has failed.
func (v View) Reaches(id string) bool {
	status, known := v.Statuses[id]
	return known && !slices.ContainsFunc(status.Flags, func(flag string) bool {
		return flag == "fail" || flag == "fail?" || flag == "handshake" || flag == "noaddr"
	})
}

// HasSlots reports whether any slot has an owner. None has for a node that has left its cluster.
func (v View) HasSlots() bool {
	return slices.ContainsFunc(slices.Concat(v.Primaries, v.Failed), func(p Primary) bool { return len(p.Owned) > 0 })
}

// Primary returns the primary with the given id.
func (v View) Primary(id string) (p Primary, known bool) {
	if i := slices.IndexFunc(v.Primaries, func(p Primary) bool { return p.ID == id }); i >= 0 {
		return v.Primaries[i], true
	}
	return Primary{}, false
}

// Replica returns the replica with the given id.
func (v View) Replica(id string) (r Replica, known bool) {
	if i := slices.IndexFunc(v.Replicas, func(r Replica) bool { return r.ID == id }); i >= 0 {
		return v.Replicas[i], true
	}
	return Replica{}, false
}

// IsReplica reports whether the node that was asked is a replica.
func (v View) IsReplica() bool {
	_, is := v.Replica(v.Myself)
	return is
}

// Servers returns all primaries and replicas.
func (v View) Servers() (all []slot.Node) {
	for _, p := range v.Primaries {
		all = append(all, p.Node)
	}
	for _, r := range v.Replicas {
		all = append(all, r.Node)
	}
	return all
}
