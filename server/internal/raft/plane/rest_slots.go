package plane

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// ownership says who has a slot, and whether clients can use it.
type ownership struct {
	Owned  bool   `json:"owned"`          // a node serves the slot now
	Node   string `json:"node,omitempty"` // host:port of the owner, even if it does not serve
	NodeID string `json:"node_id,omitempty"`
	Why    string `json:"why,omitempty"` // why Owned is false
}

// ownershipOf describes the slots of an owner, which may be slot.NoOwner. The
// cluster needs most of a node timeout to notice a death, so the owner is asked.
func (a *api) ownershipOf(r *http.Request, v raft.View, owner int16) ownership {
	if owner == slot.NoOwner {
		return ownership{Why: "no node has the slot"}
	}
	n := v.Nodes[owner]
	o := ownership{Node: addressFor(n, r), NodeID: n.ID}
	switch {
	case n.Failed:
		o.Why = "the owner has failed"
	case n.ID == v.Self:
		o.Why = v.Why
	default:
		ctx, cancel := context.WithTimeout(r.Context(), refreshTimeout)
		defer cancel()
		o.Why = a.Control.Probe(ctx, n)
	}
	o.Owned = o.Why == ""
	return o
}

// numbering explains how the slots of this interface relate to those of
// CLUSTER KEYSLOT. It returns "" if they are the same.
func numbering(count slot.Count) string {
	const differ = "these slot numbers are not those of CLUSTER KEYSLOT, which counts to 16383: "
	switch {
	case count < slot.DefaultCount:
		return fmt.Sprintf(differ+"keyslot k lies in slot k/%d", slot.DefaultCount/count)
	case count > slot.DefaultCount:
		return differ + "the keys of keyslot k lie in the slots k and k+16384"
	}
	return ""
}

// withNumbering appends numbering to a message about slot numbers.
func withNumbering(message string, count slot.Count) string {
	if note := numbering(count); note != "" {
		return message + "; " + note
	}
	return message
}

// keyslots returns the numbers that CLUSTER KEYSLOT gives for the keys of a slot.
func keyslots(count slot.Count, s slot.Slot) slotRange {
	if count > slot.DefaultCount {
		s %= slot.Slot(slot.DefaultCount)
	}
	r := count.Protocol([]slot.Range{{First: s, Last: s}})[0]
	return slotRange{int(r.First), int(r.Last)}
}

func (a *api) slots(r *http.Request) (int, any, error) {
	v, current, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	type span struct {
		slotRange
		*ownership
	}
	list := []span{}
	owners := map[int16]*ownership{}
	var asking sync.WaitGroup
	for at, owner := range v.Owners {
		if at > 0 && v.Owners[at-1] == owner {
			list[len(list)-1].Last = at
			continue
		}
		if owners[owner] == nil {
			o := new(ownership)
			owners[owner] = o
			asking.Go(func() { *o = a.ownershipOf(r, v, owner) })
		}
		list = append(list, span{slotRange{at, at}, owners[owner]})
	}
	asking.Wait()
	return http.StatusOK, struct {
		Count     int    `json:"slot_count"`
		Numbering string `json:"slot_numbering,omitempty"`
		Slots     []span `json:"slots"`
		Current   bool   `json:"current"`
	}{int(v.Count()), numbering(v.Count()), list, current}, nil
}

func (a *api) slot(r *http.Request) (int, any, error) {
	v, current, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	count := v.Count()
	number, err := strconv.Atoi(r.PathValue("slot"))
	if err != nil || number < 0 || number >= int(count) {
		text := fmt.Sprintf("there is no slot %s: the cluster has slots 0 to %d", r.PathValue("slot"), count-1)
		return 0, nil, &fault{status: http.StatusNotFound, Text: withNumbering(text, count)}
	}
	answer := struct {
		Slot int `json:"slot"`
		ownership
		Replicas  []string  `json:"replicas,omitempty"`
		Keyslots  slotRange `json:"keyslots"`
		Numbering string    `json:"slot_numbering,omitempty"`
		Current   bool      `json:"current"`
	}{Slot: number, Keyslots: keyslots(count, slot.Slot(number)), Numbering: numbering(count), Current: current}
	answer.ownership = a.ownershipOf(r, v, v.Owners[number])
	if answer.NodeID != "" {
		for _, at := range v.State.Replicas(answer.NodeID) {
			answer.Replicas = append(answer.Replicas, addressFor(v.Nodes[at], r))
		}
	}
	return http.StatusOK, answer, nil
}
