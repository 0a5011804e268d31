package rdb

// This file estimates the memory of streams.

// stream returns the memory of a stream. last is the length of its last node.
// bytes is the memory of the other nodes.
func (m *model) stream(tree *radixTree, bytes, last uint64) uint64 {
	if m.tracked {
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
	if m.tables {
		return radixTreeBytes + tree.nodes*radixTreeNode
	}
	return tree.ids*streamIDBytes + tree.nodes*radixNodeBytes
}

// group returns the memory of a consumer group without its consumers.
func (m *model) group(pending *radixTree) uint64 {
	if m.tracked {
		return trackedGroup + pending.ids*trackedPending
	}
	return streamGroupBytes + pending.ids*streamNACKBytes + m.radix(pending)
}

func (m *model) consumer(name uint64, pending *radixTree) uint64 {
	if m.tracked {
		return trackedConsumer + name
	}
	return m.consumerBytes + name + m.radix(pending)
}

// streamNode returns the memory of a full stream node. length is the length of
// its content.
func (m *model) streamNode(length uint64) uint64 {
	if m.tracked {
		return length
	}
	return allocated(length)
}
