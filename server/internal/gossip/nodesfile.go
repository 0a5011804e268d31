package gossip

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/redis/slot"
)

// File is the content of nodes.conf, in which a node stores its view of the
// cluster. The format is Redis's own, so that slotbench and Redis nodes can
// continue from each other's files.
type File struct {
	CurrentEpoch  uint64
	LastVoteEpoch uint64   // epoch of this node's last vote
	Members       []Member // one of them has the flag Myself
	Opened        []Opened // slots that this node marks as migrating or importing
	// Remains holds slots of other nodes whose keys this node is deleting.
	// Redis ignores this entry.
	Remains []slot.Range
	// Grants holds the handovers whose outcome is unknown. Redis ignores them too.
	Grants []Grant
}

// Grant is this node's permission for another to take some of its slots.
type Grant struct {
	Target string // id of the other node
	Slots  []slot.Range
}

// Opened is a slot that this node marks as migrating or importing.
type Opened struct {
	Slot      slot.Slot
	Migrating bool   // the slot moves to Peer; false: it comes from Peer
	Peer      string // id of the other node
}

// The names of a node's flags, in the order in which Redis writes them.
var flagNames = []struct {
	flag Flags
	name string
}{
	{Myself, "myself"},
	{Primary, "master"},
	{Replica, "slave"},
	{Suspected, "fail?"},
	{Failed, "fail"},
	{Handshake, "handshake"},
	{NoAddress, "noaddr"},
	{NoFailover, "nofailover"},
}

// Append appends the file to b. It leaves out members in a handshake, since
// their ids are not known yet.
func (f *File) Append(b []byte) []byte {
	for i := range f.Members {
		if m := &f.Members[i]; m.Flags&Handshake == 0 {
			b = appendMember(b, m, f.Opened)
		}
	}
	b = fmt.Appendf(b, "vars currentEpoch %d lastVoteEpoch %d", f.CurrentEpoch, f.LastVoteEpoch)
	b = appendRanges(b, " remains ", f.Remains)
	for _, g := range f.Grants {
		b = appendRanges(b, " granted "+g.Target+":", g.Slots)
	}
	return append(b, '\n')
}

// appendRanges appends a prefix and ranges with commas between them, if there are any.
func appendRanges(b []byte, prefix string, ranges []slot.Range) []byte {
	for _, r := range ranges {
		b = appendRange(append(b, prefix...), r)
		prefix = ","
	}
	return b
}

// appendRange appends a range of slots as "5" or "5-7".
func appendRange(b []byte, r slot.Range) []byte {
	b = strconv.AppendUint(b, uint64(r.First), 10)
	if r.Last != r.First {
		b = append(b, '-')
		b = strconv.AppendUint(b, uint64(r.Last), 10)
	}
	return b
}

// appendMember appends a member's line. The format is the same as in CLUSTER
// NODES, with more fields after the address. opened holds this node's open
// slots.
func appendMember(b []byte, m *Member, opened []Opened) []byte {
	host, link := m.Host, "disconnected"
	if !IsHost(host) {
		host = ""
	}
	if m.Linked || m.Flags&Myself != 0 {
		link = "connected"
	}
	b = appendNames(fmt.Appendf(b, "%s %s:%d@%d", m.ID, host, m.Port, m.BusPort), m)
	b = appendFlags(append(b, ' '), m.Flags)
	b = fmt.Appendf(b, " %s %d %d %d %s", cmp.Or(m.Of, "-"), m.PingSentMillis, m.PongMillis, m.ConfigEpoch, link)
	for _, r := range m.Slots {
		b = appendRange(append(b, ' '), r)
	}
	if m.Flags&Myself != 0 {
		b = appendOpened(b, opened)
	}
	return append(b, '\n')
}

// appendNames appends the fields after the address: ",hostname,name=value…".
// Redis 7.0 writes only the host name. When it reads such a file, it treats the
// other fields as part of the host name, until the node in question announces
// its own.
func appendNames(b []byte, m *Member) []byte {
	hostname, fields := m.Hostname, ""
	if !IsName(hostname) {
		hostname = ""
	}
	if m.TLSPort != 0 {
		fields += ",tls-port=" + strconv.Itoa(m.TLSPort)
	}
	if m.Nodename != "" && IsName(m.Nodename) {
		fields += ",nodename=" + m.Nodename
	}
	if m.ShardID != "" {
		fields += ",shard-id=" + m.ShardID
	}
	if hostname == "" && fields == "" {
		return b
	}
	return fmt.Appendf(b, ",%s%s", hostname, fields)
}

func appendFlags(b []byte, flags Flags) []byte {
	start := len(b)
	for _, f := range flagNames {
		if flags&f.flag != 0 {
			if len(b) > start {
				b = append(b, ',')
			}
			b = append(b, f.name...)
		}
	}
	if len(b) == start {
		b = append(b, "noflags"...)
	}
	return b
}

func appendOpened(b []byte, opened []Opened) []byte {
	for _, o := range opened {
		b = append(b, " ["...)
		b = strconv.AppendUint(b, uint64(o.Slot), 10)
		if o.Migrating {
			b = append(b, "->-"...)
		} else {
			b = append(b, "-<-"...)
		}
		b = append(b, o.Peer...)
		b = append(b, ']')
	}
	return b
}

// IDLen is the length of a node's id.
const IDLen = 40

// These bits name the fields in which a character is allowed. Redis splits
// nodes.conf and the reply to CLUSTER NODES at spaces, commas and quotes. Redis
// 8 also rejects a file whose names contain certain other characters.
const (
	inID = 1 << iota
	inHost
	inName
)

// allowedIn holds, for each byte, the fields in which it is allowed.
var allowedIn = func() (allowedIn [256]uint8) {
	for c := '!'; c <= '~'; c++ {
		if !strings.ContainsRune(",='\"@", c) {
			allowedIn[c] |= inHost
		}
		if !strings.ContainsRune(",='\"!#$%&()*+:;<>?@[]^{|}~", c) {
			allowedIn[c] |= inName
		}
		if strings.ContainsRune("0123456789abcdef", c) {
			allowedIn[c] |= inID
		}
	}
	return allowedIn
}()

func fits(text string, field uint8) bool {
	for i := range len(text) {
		if allowedIn[text[i]]&field == 0 {
			return false
		}
	}
	return true
}

// IsID reports whether the text can be a node's id: 40 lower-case hex digits.
func IsID(text string) bool { return len(text) == IDLen && fits(text, inID) }

// IsHost reports whether the text is allowed as the host of a node's address.
// The empty string is allowed, and means that the host is unknown.
func IsHost(text string) bool { return fits(text, inHost) }

// IsName reports whether the text is allowed as a node's host name or
// human-readable name. The empty string is allowed.
func IsName(text string) bool { return fits(text, inName) }
