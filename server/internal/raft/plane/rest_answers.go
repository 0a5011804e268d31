package plane

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// slotRange is a range of slots in JSON.
type slotRange struct {
	First int `json:"slot_start"`
	Last  int `json:"slot_end"`
}

// node describes a member of the cluster.
type node struct {
	ID        string      `json:"id"`
	Host      string      `json:"host"`
	Port      int         `json:"port"`
	Hostname  string      `json:"hostname,omitempty"`
	Role      string      `json:"role"`                 // primary or replica
	Of        string      `json:"primary_id,omitempty"` // id of the primary, if the node is a replica
	State     string      `json:"state"`                // online or failed
	Slots     []slotRange `json:"slots"`
	SlotCount int         `json:"slot_count"`
	Leader    bool        `json:"leader"`
	Votes     bool        `json:"votes"`
}

// view returns the cluster as this node knows it. current reports whether the
// view includes all decisions that were made before the request.
func (a *api) view(r *http.Request) (v raft.View, current bool, err error) {
	ctx, cancel := context.WithTimeout(r.Context(), refreshTimeout)
	defer cancel()
	current = a.Control.Refresh(ctx) == nil
	v = a.Control.View()
	if v.State == nil {
		return v, current, &raft.Refusal{Reason: raft.Unavailable, Text: "this node is about to join a cluster and knows nothing of it yet"}
	}
	return v, current, nil
}

// hostFor returns the host of a node. A node's host is unknown until another
// node has connected to it. Until then, hostFor returns the host from the
// client's request.
func hostFor(n raft.Node, r *http.Request) string { return cmp.Or(n.Host, hostOfURL(r.Host)) }

func describe(v raft.View, n raft.Node, r *http.Request) node {
	d := node{ID: n.ID, Host: hostFor(n, r), Port: n.Port, Hostname: n.Hostname, Role: "primary", Of: n.Of, State: "online",
		Slots: []slotRange{}, Leader: n.ID == v.Leader, Votes: slices.Contains(v.Voters, n.ID)}
	if n.Of != "" {
		d.Role = "replica"
	}
	if n.Failed {
		d.State = "failed"
	}
	for _, s := range v.SlotsOf(n.ID) {
		d.Slots = append(d.Slots, slotRange{int(s.First), int(s.Last)})
		d.SlotCount += s.Len()
	}
	return d
}

func (a *api) nodes(r *http.Request) (int, any, error) {
	v, current, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	list := lists.Map(v.Nodes, func(n raft.Node) node { return describe(v, n, r) })
	return http.StatusOK, struct {
		Cluster   string `json:"cluster_id"`
		Slots     int    `json:"slot_count"`
		Numbering string `json:"slot_numbering,omitempty"`
		Nodes     []node `json:"nodes"`
		Current   bool   `json:"current"`
	}{clusterID(v), int(v.Count()), numbering(v.Count()), list, current}, nil
}

// clusterID returns the name that an operator has given to the cluster, or else
// the generated id.
func clusterID(v raft.View) string { return cmp.Or(v.Name, v.ID) }

func addressFor(n raft.Node, r *http.Request) string {
	n.Host = hostFor(n, r)
	return n.Addr()
}

// operation describes an operation in JSON.
type operation struct {
	ID    string `json:"id"`
	Kind  string `json:"kind"`
	State string `json:"state"`
	Node  string `json:"node_id,omitempty"`
	Slots int    `json:"slots"`
	Moved int    `json:"slots_moved"`
	Error string `json:"error,omitempty"`
	Began string `json:"began"`
	Ended string `json:"ended,omitempty"`
}

func describeOperation(o raft.Operation) operation {
	at := func(millis int64) string {
		if millis == 0 {
			return ""
		}
		return time.UnixMilli(millis).UTC().Format(time.RFC3339Nano)
	}
	return operation{ID: strconv.FormatUint(o.ID, 10), Kind: string(o.Kind), State: string(o.State), Node: o.Node,
		Slots: o.Slots, Moved: o.Moved, Error: o.Error, Began: at(o.BeganMillis), Ended: at(o.EndedMillis)}
}

func (a *api) operations(r *http.Request) (int, any, error) {
	v, _, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	return http.StatusOK, map[string]any{"operations": lists.Map(v.Operations, describeOperation)}, nil
}

func (a *api) operation(r *http.Request) (int, any, error) {
	v, _, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	id, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
	o, found := v.Operation(id)
	if err != nil || !found {
		return 0, nil, &fault{status: http.StatusNotFound, Text: fmt.Sprintf("there is no operation %s, or it ended before the last %d: GET /v1/cluster/operations lists them", r.PathValue("id"), raft.MaxOperations)}
	}
	return http.StatusOK, describeOperation(o), nil
}

// health describes the state of this node and its cluster. The status is 503 if
// this node does not serve clients, so that a load balancer avoids it.
func (a *api) health(r *http.Request) (int, any, error) {
	v, current, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	answer := struct {
		Status  string   `json:"status"` // ok, degraded or down
		Why     []string `json:"why"`
		Leader  string   `json:"leader_id"`
		Nodes   int      `json:"nodes"`
		Failed  int      `json:"nodes_failed"`
		Slots   int      `json:"slot_count"`
		Unowned int      `json:"slots_unowned"`
		Lost    int      `json:"slots_lost"` // slots whose keys were lost; see raft.State.Lost
		Running int      `json:"operations_running"`
	}{Status: "ok", Why: []string{}, Leader: v.Leader, Nodes: len(v.Nodes), Slots: int(v.Count()), Lost: v.Lost()}
	fault := func(format string, args ...any) {
		answer.Status = "degraded"
		answer.Why = append(answer.Why, fmt.Sprintf(format, args...))
	}
	for _, n := range v.Nodes {
		answers := false
		for _, w := range v.Warnings {
			if w.Node == n.ID {
				answers = true
				fault("node %s (%s) %s", addressFor(n, r), n.ID, w.Text)
			}
		}
		if n.Failed {
			answer.Failed++
		}
		if n.Failed && !answers {
			fault("node %s (%s) does not answer", addressFor(n, r), n.ID)
		}
	}
	for _, owner := range v.Owners {
		if owner == slot.NoOwner {
			answer.Unowned++
		}
	}
	for _, o := range v.Operations {
		if o.State == raft.Running {
			answer.Running++
		}
	}
	for _, why := range a.unreachable(r, v) {
		fault("%s", why)
	}
	if v.Exposed {
		fault(raft.NoPassword)
	}
	if answer.Unowned > 0 {
		fault("%d slots belong to no node", answer.Unowned)
	}
	for _, id := range v.Hidden() {
		fault("node %s has only slots above 16383, so CLUSTER SLOTS does not name it: allocate an earlier one to it", id)
	}
	switch {
	case v.Full && v.Why != diskFull:
		fault(diskFull)
	case !current && !v.Full:
		fault("no majority of the voting nodes can be reached, so nothing can be changed")
	}
	status := http.StatusOK
	if v.Why != "" {
		fault("%s", v.Why)
		answer.Status, status = "down", http.StatusServiceUnavailable
	}
	return status, answer, nil
}
