package plan

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Limits on how flags and messages refer to nodes.
const (
	minIDPrefix   = 6 // the shortest id prefix that may identify a node
	maxNodesNamed = 8 // the most nodes that a message lists
)

// nodeNames returns the address and the id of node i, or "" if they are unknown.
func (o *Options) nodeNames(i int) (addr, id string) {
	if o.Current != nil && i < len(o.Current.Nodes) {
		n := o.Current.Nodes[i]
		id = n.ID
		if n.Host != "" {
			addr = n.Addr()
		} else {
			addr = n.Hostname // its file
		}
	}
	if i < len(o.Addrs) {
		addr = o.Addrs[i]
	}
	if i < len(o.IDs) {
		id = o.IDs[i]
	}
	return addr, id
}

// FindNode returns the number of a node. The name may be its number, its
// address, its id, or a prefix of its id.
func (o *Options) FindNode(name string, all int) (int, error) {
	exact, begins := -1, []int{}
	for i := range all {
		addr, id := o.nodeNames(i)
		switch {
		case name != "" && (name == addr || name == id):
			if exact >= 0 {
				return 0, fmt.Errorf("that matches both node %d and node %d", exact, i)
			}
			exact = i
		case len(name) >= minIDPrefix && strings.HasPrefix(id, name):
			begins = append(begins, i)
		}
	}
	number, err := strconv.Atoi(name)
	switch {
	case err == nil && number >= 0 && number < all && exact >= 0 && exact != number:
		return 0, fmt.Errorf("that is the number of node %d and the id of node %d: use the address", number, exact)
	case exact >= 0:
		return exact, nil
	case len(begins) == 1:
		return begins[0], nil
	case len(begins) > 1:
		return 0, fmt.Errorf("the ids of %d nodes have this prefix: give more characters", len(begins))
	case err == nil && number >= 0 && number < all:
		return number, nil
	case err == nil && len(name) < minIDPrefix:
		return 0, fmt.Errorf("nodes are numbered from 0 to %d", all-1)
	}
	return 0, errors.New("want a node's number, address or id" + o.Numbering(all))
}

// Numbering returns a list of the nodes for a message. It is empty if nodes have
// neither addresses nor ids.
func (o *Options) Numbering(all int) string {
	var names []string
	for i := range all {
		addr, id := o.nodeNames(i)
		if addr == "" && id == "" {
			return ""
		}
		if i == maxNodesNamed {
			names = append(names, "…")
			break
		}
		names = append(names, strings.TrimSpace(fmt.Sprintf("%d %s %s", i, addr, id)))
	}
	return ": " + strings.Join(names, ", ")
}
