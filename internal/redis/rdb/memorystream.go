package rdb

// What the parts of a stream add to used_memory, as measured with Redis 7.0 and 8.8 and
// with Valkey 9.
const (
	allocatedTree       = 48  // a radix tree without ids
	allocatedID         = 26  // the leaf of an id, and the pointer to it
	producersBytes      = 48  // the fields for idempotent producers, since Redis 8.6
	allocatedGroup      = 144 // without its tree
	allocatedConsumer   = 64  // without its name and its tree
	allocatedReferred   = 88  // a pending entry with model.pendingByID, without the trees
	allocatedReferences = 48  // the list of the groups in which an id is pending
)

// stream returns the memory of a stream. last is the length of its last node.
// bytes is the memory of the other nodes.
func (m *model) stream(tree *radixTree, bytes, last uint64) uint64 {
	if m.reported && m.compact {
		return objectBytes + reportedStream + reportedNode*tree.ids + bytes + last
	}
	if tree.ids > 0 {
		bytes += allocated(max(last, StreamNodeBytes))
	}
	if m.compact {
		bytes += producersBytes
	}
	return objectBytes + m.streamStruct() + m.radix(tree) + bytes
}

// radix returns the memory of a radix tree.
func (m *model) radix(tree *radixTree) uint64 {
	tree.end()
	if m.reported && !m.tables {
		return tree.reportedBytes()
	}
	return allocatedTree + tree.ids*allocatedID + (tree.nodes-tree.ids)*m.allocated(3*pointerBytes)
}

// group returns the memory of a consumer group without its consumers.
func (m *model) group(pending *radixTree) uint64 {
	if m.pendingByID {
		return allocatedGroup + pending.ids*allocatedReferred + m.radix(pending)
	}
	return allocatedGroup + pending.ids*m.allocated(streamNACKBytes) + m.radix(pending)
}

// references returns the memory that leads from the pending ids of a group to their groups. The
// groups of a stream mostly have the same ids, so only the largest result counts.
func (m *model) references(pending *radixTree) uint64 {
	if !m.pendingByID || pending.ids == 0 {
		return 0
	}
	return pending.ids*allocatedReferences + m.radix(pending)
}

func (m *model) consumer(name uint64, pending *radixTree) uint64 {
	return allocatedConsumer + name + m.radix(pending)
}
