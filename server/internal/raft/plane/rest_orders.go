package plane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// Examples of correct bodies. The response to an invalid body includes the
// matching example.
var (
	createExample   = json.RawMessage(`{"cluster_id": "cache", "nodes": ["10.0.0.1:6379", "10.0.0.2:6379"]}`)
	nodeExample     = json.RawMessage(`{"node": "10.0.0.4:6379"}`)
	allocateExample = json.RawMessage(`{"allocations": [{"node": "10.0.0.1:6379", "slot_start": 0, "slot_end": 5460}]}`)
)

// read decodes the body of a request. Its error contains the example.
func read(r *http.Request, into any, example json.RawMessage) error {
	decoder := json.NewDecoder(r.Body)
	decoder.DisallowUnknownFields()
	err := decoder.Decode(into)
	if err == nil {
		if _, more := decoder.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("unexpected data after the first value")
		}
	}
	var tooLarge *http.MaxBytesError
	switch {
	case err == nil, errors.As(err, &tooLarge):
		return err
	case errors.Is(err, io.EOF):
		err = errors.New("the body is empty")
	}
	return wrong(example, "%v", err)
}

// wrong returns the error for an invalid body. The error includes an example of
// a valid body.
func wrong(example json.RawMessage, format string, args ...any) error {
	return &fault{http.StatusBadRequest, fmt.Sprintf(format, args...), example}
}

// accepted is the response to a long-running request. It names the operation.
type accepted struct {
	Operation string `json:"operation"`
	Location  string `json:"href"`
	Numbering string `json:"slot_numbering,omitempty"`
}

// accept returns the response to a long-running request: a reference to the
// operation with the given id.
func accept(id uint64) accepted {
	text := strconv.FormatUint(id, 10)
	return accepted{Operation: text, Location: "/v1/cluster/operations/" + text}
}

// nodeName is how a request names a node: by host:port, by its id, or by its
// element of GET /v1/cluster/nodes.
type nodeName string

// UnmarshalJSON reads a string, or an object with a host and a port.
func (n *nodeName) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, (*string)(n)) == nil {
		return nil
	}
	var listed node
	if json.Unmarshal(text, &listed) != nil || listed.Host == "" {
		return errors.New("a node is named by host:port, by its id, or by an object with host and port")
	}
	*n = nodeName(net.JoinHostPort(listed.Host, strconv.Itoa(listed.Port)))
	return nil
}

func (a *api) create(r *http.Request) (int, any, error) {
	var body struct {
		Cluster string     `json:"cluster_id"`
		Nodes   []nodeName `json:"nodes"`
		Slots   int        `json:"slot_count"`
	}
	if err := read(r, &body, createExample); err != nil {
		return 0, nil, err
	}
	if body.Cluster == "" || len(body.Nodes) == 0 {
		return 0, nil, wrong(createExample, "cluster_id and nodes are required")
	}
	if body.Slots != 0 {
		if err := slot.Count(body.Slots).Validate(); err != nil {
			return 0, nil, wrong(createExample, "slot_count: %v", err)
		}
	}
	addrs := make([]string, len(body.Nodes))
	v := a.Control.View()
	for i, name := range body.Nodes {
		addr := string(name)
		if v.State != nil {
			if n, found := v.Node(addr); found {
				addr = addressFor(n, r)
			}
		}
		var err error
		if addrs[i], err = resolve(r.Context(), addr, createExample); err != nil {
			return 0, nil, err
		}
	}
	if err := a.Control.Create(r.Context(), raft.Creation{Name: body.Cluster, Nodes: addrs, Slots: slot.Count(body.Slots)}); err != nil {
		return 0, nil, err
	}
	_, answer, err := a.nodes(r)
	return http.StatusCreated, answer, err
}

// resolve replaces the host in host:port with its IP address, because nodes
// know each other by IP addresses.
func resolve(ctx context.Context, addr string, example json.RawMessage) (string, error) {
	host, port, err := net.SplitHostPort(addr)
	if number, e := strconv.Atoi(port); err != nil || e != nil || host == "" || number < 1 || number > 65535 {
		return "", wrong(example, "%q is not the address of a node: want host:port", addr)
	}
	if net.ParseIP(host) != nil {
		return addr, nil
	}
	ips, err := net.DefaultResolver.LookupIP(ctx, "ip4", host)
	if err != nil {
		ips, err = net.DefaultResolver.LookupIP(ctx, "ip6", host)
	}
	if err != nil {
		return "", &fault{http.StatusBadRequest, fmt.Sprintf("node %s: %v", addr, err), example}
	}
	return net.JoinHostPort(ips[0].String(), port), nil
}

func (a *api) addNode(r *http.Request) (int, any, error) {
	var body struct {
		Node string `json:"node"`
	}
	if err := read(r, &body, nodeExample); err != nil {
		return 0, nil, err
	}
	addr, err := resolve(r.Context(), body.Node, nodeExample)
	if err == nil {
		err = a.Control.AddNode(r.Context(), addr)
	}
	if err != nil {
		return 0, nil, err
	}
	_, answer, err := a.nodes(r)
	return http.StatusCreated, answer, err
}

func (a *api) removeNode(r *http.Request) (int, any, error) {
	id := r.PathValue("id")
	operation, err := a.Control.RemoveNode(r.Context(), id)
	if err != nil {
		return 0, nil, err
	}
	if v := a.Control.View(); operation == 0 && v.State != nil { // the node has left before
		for _, o := range v.Operations {
			if o.Kind == raft.Removing && o.Node == id && o.State == raft.Done {
				operation = o.ID
			}
		}
	}
	if operation == 0 {
		text := fmt.Sprintf("node %s has left the cluster, before its last %d operations", id, raft.MaxOperations)
		return 0, nil, &fault{status: http.StatusNotFound, Text: text}
	}
	return http.StatusAccepted, accept(operation), nil
}

func (a *api) allocate(r *http.Request) (int, any, error) {
	var body struct {
		Allocations []struct {
			Node  nodeName `json:"node"`
			First *int     `json:"slot_start"`
			Last  *int     `json:"slot_end"`
		} `json:"allocations"`
	}
	if err := read(r, &body, allocateExample); err != nil {
		return 0, nil, err
	}
	v, _, err := a.view(r)
	if err != nil {
		return 0, nil, err
	}
	if len(body.Allocations) == 0 {
		return 0, nil, wrong(allocateExample, "allocations is required, with at least one element")
	}
	wanted := make([]raft.Allocation, len(body.Allocations))
	for i, w := range body.Allocations {
		if w.Node == "" || w.First == nil || w.Last == nil {
			return 0, nil, wrong(allocateExample, "allocation %d: node, slot_start and slot_end are required", i+1)
		}
		if *w.First < 0 || *w.Last < *w.First || *w.Last >= int(v.Count()) {
			text := fmt.Sprintf("allocation %d: slots %d to %d are not a range within 0 to %d", i+1, *w.First, *w.Last, v.Count()-1)
			return 0, nil, wrong(allocateExample, "%s", withNumbering(text, v.Count()))
		}
		id, err := member(r, v, string(w.Node))
		if err != nil {
			return 0, nil, fmt.Errorf("allocation %d: %w", i+1, err)
		}
		wanted[i] = raft.Allocation{Node: id, Slots: slot.Range{First: slot.Slot(*w.First), Last: slot.Slot(*w.Last)}}
	}
	operation, err := a.Control.Allocate(r.Context(), wanted)
	answer := accept(operation)
	answer.Numbering = numbering(v.Count())
	return http.StatusAccepted, answer, err
}

// member returns the id of the node whose address or id is name.
func member(r *http.Request, v raft.View, name string) (id string, err error) {
	if n, found := v.Node(name); found {
		return n.ID, nil
	}
	addr, err := resolve(r.Context(), name, allocateExample)
	if err != nil {
		return "", err
	}
	matches := func(n raft.Node) bool {
		called := addressFor(n, r)
		return called == addr || called == name || n.Hostname != "" && net.JoinHostPort(n.Hostname, strconv.Itoa(n.Port)) == name
	}
	at := slices.IndexFunc(v.Nodes, func(n raft.Node) bool { return matches(n) && !n.Failed }) // a new node may have a dead one's address
	if at < 0 {
		at = slices.IndexFunc(v.Nodes, matches)
	}
	if at < 0 {
		return "", &raft.Refusal{Reason: raft.Unknown, Text: "no node of the cluster has the address " + name + ": GET /v1/cluster/nodes lists them"}
	}
	return v.Nodes[at].ID, nil
}
