package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Limits on how flags and messages refer to nodes.
const (
	minIDPrefix   = 6 // the shortest id prefix that may identify a node
	maxNodesNamed = 8 // the most nodes that a message lists
)

// nodeNames returns the address and the id of node i, or "" if they are unknown.
func (o *planOptions) nodeNames(i int) (addr, id string) {
	if o.current != nil && i < len(o.current.Nodes) {
		n := o.current.Nodes[i]
		id = n.ID
		if n.Host != "" {
			addr = n.Addr()
		}
	}
	if i < len(o.addrs) {
		addr = o.addrs[i]
	}
	if i < len(o.ids) {
		id = o.ids[i]
	}
	return addr, id
}

// findNode returns the number of a node. The name may be its number, its
// address, its id, or a prefix of its id.
func (o *planOptions) findNode(name string, all int) (int, error) {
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
	return 0, errors.New("want a node's number, address or id" + o.numbering(all))
}

// numbering returns a list of the nodes for a message. It is empty if nodes have
// neither addresses nor ids.
func (o *planOptions) numbering(all int) string {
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

// validateNames resolves the node names given in --remove and --weights.
func (o *planOptions) validateNames(f *faults) {
	all := max(0, min(o.nodes+o.add, maxPlanNodes)) // validateNodes reports numbers beyond these limits
	for _, name := range o.removeNames {
		i, err := o.findNode(name, min(all, max(o.nodes, 0)))
		if err != nil {
			f.addf("--remove %s: %w", name, err)
			continue
		}
		o.remove = append(o.remove, i)
	}
	named := 0
	for _, text := range o.weightTexts {
		if strings.Contains(text, "=") {
			named++
		}
	}
	switch {
	case named == 0 && len(o.weightTexts) > 0:
		o.parseWeightList(f, all)
	case named == len(o.weightTexts) && named > 0:
		o.parseNamedWeights(f, all)
	case named > 0:
		f.addf("--weights: want a number for every node, or NODE=WEIGHT in every entry")
	}
}

// parseWeightList parses a list with a weight for every node, in order.
func (o *planOptions) parseWeightList(f *faults, all int) {
	if len(o.weightTexts) != all {
		f.addf("--weights: %d given for %d nodes%s", len(o.weightTexts), all, o.numbering(all))
	}
	for _, text := range o.weightTexts {
		o.weights = append(o.weights, parseWeight(f, text, text))
	}
}

// parseNamedWeights parses a list of NODE=WEIGHT. Nodes that are not listed
// get weight 1.
func (o *planOptions) parseNamedWeights(f *faults, all int) {
	o.weights = slices.Repeat([]float64{1}, all)
	given := map[int]bool{}
	for _, text := range o.weightTexts {
		at := strings.LastIndexByte(text, '=')
		share := parseWeight(f, text, text[at+1:])
		i, err := o.findNode(text[:at], all)
		switch {
		case err != nil:
			f.addf("--weights %s: %w", text, err)
		case given[i]:
			f.addf("--weights %s: node %d has a weight already", text, i)
		default:
			given[i], o.weights[i] = true, share
		}
	}
}

func parseWeight(f *faults, text, number string) float64 {
	w, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || !(w >= 0) || math.IsInf(w, 1) {
		f.addf("--weights %s: want numbers of 0 or more", text)
		return 0
	}
	return w
}
