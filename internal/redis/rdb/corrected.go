package rdb

// MEMORY USAGE of some collections is far from their memory. This file takes its errors out again.
//
//   - Since Redis 7.2, it counts an entry for each member of a set's hash table, although most members have none.
//   - Since Redis 8.6, that holds for hashes and sorted sets too. It also leaves out the allocator's
//     rounding, and the free room in a stream's last node.
//   - Before Redis 8.6, it counts 244 bytes for each node of a stream's radix tree.
//   - Redis 6.2 leaves out the free room of a stream too. Earlier versions keep none.
//
// Valkey has none of these errors since 8.1.

// Miscounts reports whether the server's MEMORY USAGE of a type needs Corrected.
func (e *Estimator) Miscounts(kind Kind) bool {
	switch m := &e.model; {
	case m.tables, kind == None, kind == String, kind > Stream:
		return false
	case m.compact:
		return true
	default:
		return kind == Stream || (kind == Set && m.smallLists)
	}
}

// OmitsRoom reports whether the server's MEMORY USAGE leaves out the free room of streams.
func (e *Estimator) OmitsRoom() bool { return e.model.omitsRoom }

// MayBeRough reports whether MEMORY USAGE may remain inexact for a large value of this type after its correction.
func (k Kind) MayBeRough() bool { return k == Hash || k == Set || k == SortedSet || k == Stream }

// RoughShare is the most by which such a size is off. MEMORY USAGE does not see how the
// allocator has rounded the elements of a hash table, nor the nodes of a radix tree.
const RoughShare = 0.2

// StreamExcessBytes is what MEMORY USAGE before Redis 8.6 counts too much for the tree of a stream with
// one node. Longer streams have more excess, which is a small share of them.
const StreamExcessBytes = 2*reportedRadixNode + streamIDBytes - (allocatedTree + allocatedID + 4*pointerBytes)

// Usage is what a server tells about a collection.
type Usage struct {
	Bytes     uint64 // the reply to MEMORY USAGE
	NameBytes int
	Expires   bool
	Kind      Kind
	Elements  uint64 // 0 if that is unknown
	IsTable   bool   // the encoding is hashtable or skiplist
	// GroupBytes is the part of a stream's Bytes for its consumer groups, as in GroupSizes.
	GroupBytes uint64
}

// head returns the memory of the key's object, and the rest of the reported bytes.
func (m *model) head(u *Usage) (head, value uint64) {
	head = min(objectBytes+m.key(u.NameBytes, u.Expires), u.Bytes)
	return head, u.Bytes - head
}

// RoundsOtherwise reports whether a size proves that the server's allocator is not that of the model.
// Before 8.2, the model is that of Debian's build, whose allocations above 8 bytes are multiples of 16.
// Those of Redis's own build are multiples of 8, so a key takes up to 16 bytes less there.
func (e *Estimator) RoundsOtherwise(u *Usage) bool {
	m := &e.model
	if m.keyInObject || u.Kind != String {
		return false
	}
	head := objectBytes + m.key(u.NameBytes, false)
	isTinyValue := u.Bytes == head+pointerBytes // as after APPEND
	return u.Bytes%16 != head%16 && !isTinyValue
}

// reportedTable returns what MEMORY USAGE counts for a hash table, without its elements.
func reportedTable(elements uint64) uint64 {
	return dictBytes + pointerBytes*tablePlaces(elements) + dictEntryBytes*elements
}

// MayBeTable reports whether only the server can tell IsTable. Most packed values are smaller than
// a table for as many elements would be.
func (e *Estimator) MayBeTable(u *Usage) bool {
	_, value := e.model.head(u)
	hasTwoEncodings := u.Kind == Hash || u.Kind == Set || u.Kind == SortedSet
	return hasTwoEncodings && value > reportedTable(u.Elements)
}

// meanRoundingDivisor gives the share that the allocator adds, on average, to more than 128 bytes.
const meanRoundingDivisor = 14

// Corrected returns the memory of a collection whose type the server Miscounts. roomBytes is the part of it that a stream
// lacks if the server has loaded it, as in Entry. A table needs its number of elements.
func (e *Estimator) Corrected(u *Usage) (bytes, roomBytes uint64) {
	m := &e.model
	head, value := m.head(u)
	switch {
	case u.Kind == Stream && m.compact:
		const fixedBytes = reportedStream + reportedNode
		hasOnlyGroups := u.GroupBytes > 0 && u.Elements == 0 // unless the server refuses XLEN
		if value > fixedBytes && !hasOnlyGroups {
			value, roomBytes = m.withRoom(value, fixedBytes, u)
		}
	case u.Kind == Stream && value > u.GroupBytes+m.streamStruct()+2*reportedRadixNode:
		value -= StreamExcessBytes
		if m.omitsRoom {
			value, roomBytes = m.withRoom(value, min(value, m.reportedAroundNode()-StreamExcessBytes), u)
		}
	case u.Kind == Stream && value > reportedRadixNode: // it has no entries, and so its tree has one node
		value -= reportedRadixNode - allocatedTree
	case u.IsTable && u.Elements > 0:
		value = m.correctedTable(u, value)
	case u.IsTable, !m.compact: // it stays as it is
	case u.Kind == List && value > quicklistNodeBytes: // full nodes fill their allocations, and the last one is rounded
		value += quicklistNodeBytes / 2 / meanRoundingDivisor
	default:
		value = m.allocated(value)
	}
	return head + value, roomBytes
}

func (m *model) correctedTable(u *Usage, value uint64) uint64 {
	content := value - min(value, reportedTable(u.Elements))
	if m.compact && u.Kind != SortedSet { // the nodes of a skiplist are counted with their rounding
		// This is the mean rounding. That of the mean length would jump between two readings.
		content += max(u.Elements*pointerBytes/2, content/meanRoundingDivisor)
	}
	return m.table(u.Elements, 0, true) + content
}

// withRoom adds the rounding and the free room to a stream that has entries. fixedBytes is the
// part of value that belongs neither to its nodes nor to its groups.
func (m *model) withRoom(value, fixedBytes uint64, u *Usage) (bytes, roomBytes uint64) {
	groupBytes := min(u.GroupBytes, value-fixedBytes)
	content := value - fixedBytes - groupBytes
	nodes := max((u.Elements+streamNodeEntries-1)/streamNodeEntries, content/StreamNodeBytes+1)
	last := m.allocated(content)
	if nodes > 1 { // the last node is half full on average
		last = content / (2*nodes - 1)
		if m.compact { // on Redis 6.2, the excess of the tree is larger than the rounding
			value += content / meanRoundingDivisor
		}
	} else {
		value = fixedBytes + groupBytes + last
	}
	roomBytes = StreamNodeBytes - min(last, StreamNodeBytes)
	return value + roomBytes, roomBytes
}
