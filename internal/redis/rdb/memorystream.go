package rdb

// This file estimates the memory of streams. MEMORY USAGE is far from what they add to
// used_memory: Redis before 8.6 counts 244 bytes for each node of a radix tree, and 8.6
// leaves out the room that a stream's last node has for further entries. So the model
// knows both figures.

// What the parts of a stream add to used_memory, as measured with Redis 7.0 and 8.8 and
// with Valkey 9.
const (
	allocatedTree     = 48  // a radix tree without ids
	allocatedID       = 26  // the leaf of an id, and the pointer to it
	allocatedGroup    = 144 // without its tree
	allocatedConsumer = 64  // without its name and its tree
	allocatedReferred = 136 // a pending entry with model.pendingByID, without the trees
)

// stream returns the memory of a stream. last is the length of its last node.
// bytes is the memory of the other nodes.
func (m *model) stream(tree *radixTree, bytes, last uint64) uint64 {
	if m.tracked && !m.allocatedStreams {
		return objectBytes + trackedStream + trackedNode*(max(tree.ids, 1)-1) + bytes + last
	}
	if tree.ids > 0 {
		bytes += allocated(max(last, streamNodeBytes))
	}
	return objectBytes + streamBytes + m.radix(tree) + bytes
}

// radix returns the memory of a radix tree.
func (m *model) radix(tree *radixTree) uint64 {
	tree.end()
	if m.allocatedStreams {
		return allocatedTree + tree.ids*allocatedID + (tree.nodes-tree.ids)*m.allocated(3*pointerBytes)
	}
	if m.tables {
		return radixTreeBytes + tree.nodes*radixTreeNode
	}
	return tree.ids*streamIDBytes + tree.nodes*radixNodeBytes
}

// group returns the memory of a consumer group without its consumers.
func (m *model) group(pending *radixTree) uint64 {
	switch {
	case m.allocatedStreams && m.pendingByID:
		return allocatedGroup + pending.ids*allocatedReferred + 2*m.radix(pending)
	case m.allocatedStreams:
		return allocatedGroup + pending.ids*m.allocated(streamNACKBytes) + m.radix(pending)
	case m.tracked:
		pending.end()
		return trackedGroup + pending.ids*trackedPending + (max(pending.nodes, pending.ids+1)-pending.ids-1)*trackedBranch
	}
	return streamGroupBytes + pending.ids*streamNACKBytes + m.radix(pending)
}

func (m *model) consumer(name uint64, pending *radixTree) uint64 {
	switch {
	case m.allocatedStreams:
		return allocatedConsumer + name + m.radix(pending)
	case m.tracked:
		return trackedConsumer + name
	}
	return m.consumerBytes + name + m.radix(pending)
}

// streamNode returns the memory of a full stream node. length is the length of
// its content.
func (m *model) streamNode(length uint64) uint64 {
	if m.tracked && !m.allocatedStreams {
		return length
	}
	return allocated(length)
}
