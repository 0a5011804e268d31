package slot

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"iter"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
)

// Range is a run of slots from First to Last, both included.
type Range struct {
	First, Last Slot
}

// Len returns the number of slots in the range.
func (r Range) Len() int { return int(r.Last) - int(r.First) + 1 }

// String returns the range as Redis writes it: "5" or "5-9".
func (r Range) String() string {
	if r.First == r.Last {
		return strconv.Itoa(int(r.First))
	}
	return fmt.Sprintf("%d-%d", r.First, r.Last)
}

// Ranges returns the fewest ranges that cover exactly the given slots. The slots
// may be in any order.
func Ranges(slots []Slot) []Range {
	sorted := slices.Clone(slots)
	slices.Sort(sorted)
	var ranges []Range
	for _, s := range slices.Compact(sorted) {
		ranges = appendSlot(ranges, s)
	}
	return ranges
}

// appendSlot adds a slot to the last range if it follows that range directly,
// and otherwise as a new range.
func appendSlot(ranges []Range, s Slot) []Range {
	if n := len(ranges); n > 0 && ranges[n-1].Last+1 == s {
		ranges[n-1].Last = s
		return ranges
	}
	return append(ranges, Range{s, s})
}

// In returns an iterator over the slots in ranges, in order.
func In(ranges []Range) iter.Seq[Slot] {
	return func(yield func(Slot) bool) {
		for _, r := range ranges {
			for s := int(r.First); s <= int(r.Last); s++ {
				if !yield(Slot(s)) {
					return
				}
			}
		}
	}
}

// Holds reports whether any of the ranges contains s.
func Holds(ranges []Range, s Slot) bool {
	return slices.ContainsFunc(ranges, func(r Range) bool { return r.First <= s && s <= r.Last })
}

// Text formats ranges for a message. It shortens a long list to the first few
// ranges, followed by the total count.
func Text(ranges []Range) string {
	const most = 5
	text := fmt.Sprint(ranges[:min(len(ranges), most)])
	text = text[1 : len(text)-1]
	if len(ranges) > most {
		text += fmt.Sprintf(" … (%d ranges)", len(ranges))
	}
	return text
}

// ParseRanges parses ranges such as "0-99,200,300-301", separated by commas or
// spaces. Each slot must be less than n.
func ParseRanges(text string, n Count) ([]Range, error) {
	var ranges []Range
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		first, last, isRange := strings.Cut(part, "-")
		if !isRange {
			last = first
		}
		a, errA := strconv.ParseUint(first, 10, 16)
		b, errB := strconv.ParseUint(last, 10, 16)
		if errA != nil || errB != nil || a > b || b >= uint64(n) {
			return nil, fmt.Errorf("slot range %q: want FIRST-LAST within 0-%d", part, n-1)
		}
		ranges = append(ranges, Range{Slot(a), Slot(b)})
	}
	return ranges, nil
}

// Node is a primary that can own slots, with the address that clients use.
type Node struct {
	ID   string // the node's own id: 40 hex digits in Redis Cluster, free text in Dragonfly
	Host string // or the absolute path of a unix socket, which has no port
	Port int
	// Hostname is a second name for Host that the cluster announces, or "".
	// Redirects may contain either.
	Hostname string
	// Away means that the node cannot own slots now, because it was removed or
	// became a replica.
	Away bool
}

// Addr returns the node's address as host:port, or the path of its unix socket.
func (n Node) Addr() string {
	if IsSocket(n.Host) {
		return n.Host
	}
	return net.JoinHostPort(n.Host, strconv.Itoa(n.Port))
}

// IsSocket reports whether a host or an address is the path of a unix socket.
func IsSocket(addr string) bool { return strings.HasPrefix(addr, "/") }

// NodeAt returns the node whose Addr is addr. Without a valid address, the node has
// no host.
func NodeAt(addr string) Node {
	if IsSocket(addr) {
		return Node{Host: addr}
	}
	host, port, _ := net.SplitHostPort(addr)
	number, _ := strconv.Atoi(port)
	return Node{Host: host, Port: number}
}

// Names returns every address that the cluster may use for the node, Addr first.
func (n Node) Names() []string {
	names := []string{n.Addr()}
	if n.Hostname != "" && n.Hostname != n.Host {
		names = append(names, net.JoinHostPort(n.Hostname, strconv.Itoa(n.Port)))
	}
	return names
}

// NoOwner is the owner of a slot that no node serves.
const NoOwner = -1

// Topology holds the owner of each slot. The zero Topology has no slots; use
// NewTopology. Changes need a lock if several goroutines use the Topology.
type Topology struct {
	Nodes  []Node
	owners []int16 // owners[s] is an index in Nodes, or NoOwner
}

// NewTopology returns a topology of n slots without owners.
func NewTopology(n Count, nodes []Node) *Topology {
	return &Topology{Nodes: nodes, owners: slices.Repeat([]int16{NoOwner}, int(n))}
}

// Even returns a topology that gives every node one range of about the same
// length. It divides the n slots as redis-cli --cluster create does: node i starts
// at slot round(i·n/N). Like redis-cli it computes in single precision; with
// double precision, most clusters of more than 77 nodes would differ by a slot
// somewhere. If there are more nodes than slots, some nodes own none.
func Even(n Count, nodes []Node) *Topology {
	t := NewTopology(n, nodes)
	perNode := float32(n) / float32(len(nodes))
	cursor, first := float32(0), 0
	for i := range nodes {
		last := int(math.Round(float64(float32(cursor+perNode) - 1)))
		if last >= int(n) || i == len(nodes)-1 {
			last = int(n) - 1
		}
		for s := first; s <= last; s++ {
			t.owners[s] = int16(i)
		}
		first, cursor = max(first, last+1), cursor+perNode
	}
	return t
}

// Count returns the number of slots.
func (t *Topology) Count() Count { return Count(len(t.owners)) }

// Owner returns the index in Nodes of the slot's owner, or NoOwner.
func (t *Topology) Owner(s Slot) int { return int(t.owners[s]) }

// SetOwner sets the owner of a slot. node is an index in Nodes, or NoOwner.
func (t *Topology) SetOwner(s Slot, node int) { t.owners[s] = int16(node) }

// Serving returns the nodes that own slots, with their indices.
func (t *Topology) Serving() iter.Seq2[int, Node] {
	return func(yield func(int, Node) bool) {
		for i, node := range t.Nodes {
			if !node.Away && t.Slots(i) > 0 && !yield(i, node) {
				return
			}
		}
	}
}

// SetRange sets the owner of every slot in a range.
func (t *Topology) SetRange(r Range, node int) {
	for s := int(r.First); s <= int(r.Last); s++ {
		t.owners[s] = int16(node)
	}
}

// Owned returns the ranges that a node owns, in ascending order.
func (t *Topology) Owned(node int) []Range {
	var ranges []Range
	for s, owner := range t.owners {
		if int(owner) == node {
			ranges = appendSlot(ranges, Slot(s))
		}
	}
	return ranges
}

// Slots returns the number of slots that a node owns. Slots(NoOwner) is the
// number of slots without an owner.
func (t *Topology) Slots(node int) int {
	owned := 0
	for _, owner := range t.owners {
		if int(owner) == node {
			owned++
		}
	}
	return owned
}

// RandomTag returns a hash tag, with its braces, that no key has. It leads to a node, if that has slots.
func RandomTag(t *Topology, node int) string {
	hasSlots := t.Slots(node) > 0
	for {
		if tag := rand.Text(); !hasSlots || t.Owner(t.Count().Of([]byte(tag))) == node {
			return "{" + tag + "}"
		}
	}
}

// Clone returns a copy that shares nothing with t.
func (t *Topology) Clone() *Topology {
	return &Topology{Nodes: slices.Clone(t.Nodes), owners: slices.Clone(t.owners)}
}

// NewID returns 40 random hex digits, the format of Redis's IDs for nodes,
// migrations and replication histories.
func NewID() string {
	var id [20]byte
	_, _ = rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}
