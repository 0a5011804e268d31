package rdb

// A pending entry of a stream is in the radix trees of its group and of its consumer. Before Redis 8.6,
// MEMORY USAGE counts 244 bytes for each node of these, and so up to seven times the entry's memory.
// The number of nodes depends on how close the ids are, so the correction needs the ids. A tree
// without ids has one node, so groups and consumers count too much even if nothing is pending.

// MostReportedPendingBytes is the most that MEMORY USAGE counts for a pending entry.
const MostReportedPendingBytes = 1040

// MostPendingShare is the most that the errors of pending entries make up of what MEMORY USAGE reports.
const MostPendingShare = 0.87

// PendingList holds the pending entries of one consumer group, or the first of them.
type PendingList struct {
	Total     uint64 // the number of all of them
	Consumers uint64 // including those without pending entries

	group     radixTree
	consumers map[string]*radixTree
}

// Add adds the next entry in the order of the ids, which are in binary.
func (p *PendingList) Add(id []byte, consumer string) {
	if p.consumers == nil {
		p.consumers = map[string]*radixTree{}
	}
	if p.consumers[consumer] == nil {
		p.consumers[consumer] = new(radixTree)
	}
	p.group.add(id)
	p.consumers[consumer].add(id)
}

// Len returns the number of entries that were added.
func (p *PendingList) Len() uint64 { return p.group.ids }

// LacksGroups reports whether MEMORY USAGE before Redis 8.6 shows that a stream has no consumer group. A stream
// with one node takes a fixed size and one allocation. Groups add to that, and then leave a size that the allocator
// does not have, except by a chance of about one in a hundred. Redis's own build may give the key's name 8 bytes less.
func (e *Estimator) LacksGroups(u *Usage) bool {
	m := &e.model
	fixedBytes := m.reportedAroundNode()
	groupBytes := m.groupStruct() + reportedRadixNode
	emptyWithGroup := m.streamStruct() + reportedRadixNode + groupBytes
	_, value := m.head(u)
	switch {
	case m.compact, value == emptyWithGroup, value+pointerBytes == emptyWithGroup:
		return false
	case value < fixedBytes+groupBytes:
		return true
	case m.withoutLag: // the node counts with its length, which can be any
		return false
	}
	node := value - fixedBytes
	return allocated(node) == node || allocated(node) == node+pointerBytes
}

// LeastPendingBytes returns the memory of a pending entry whose id is close to that of the one before.
func (e *Estimator) LeastPendingBytes() uint64 {
	if e.model.pendingByID {
		return allocatedReferred + allocatedReferences + 3*allocatedID
	}
	return e.model.allocated(streamNACKBytes) + 2*allocatedID
}

// OverstatesPending reports whether the Excess of Groups depends on the ids. If not, a few of them are enough.
func (e *Estimator) OverstatesPending() bool { return !e.model.compact }

// uncountedListNode is what MEMORY USAGE since Redis 8.6 leaves out for a pending entry of each group.
// It also leaves out allocatedReferences for each id.
const uncountedListNode = 24

// GroupSizes holds the sizes of all consumer groups of a stream, with their consumers and pending entries.
type GroupSizes struct {
	Bytes  float64 // their memory
	Excess float64 // what MEMORY USAGE counts too much for them; it may be negative
}

// Groups returns the sizes of a stream's groups on a server that Miscounts streams. No entry
// may be added to the lists afterwards.
func (e *Estimator) Groups(groups []*PendingList) (sizes GroupSizes) {
	m := &e.model
	var references, allPending, mostPending, reported float64
	for _, list := range groups {
		sizes.Bytes += list.memory(m)
		reported += list.reportedBytes(m)
		references = max(references, list.scale()*float64(m.references(&list.group)))
		allPending += float64(list.Total)
		mostPending = max(mostPending, float64(list.Total))
	}
	sizes.Bytes += references
	if m.compact {
		sizes.Excess = -uncountedListNode*allPending - allocatedReferences*mostPending
	} else {
		sizes.Excess = reported - sizes.Bytes
	}
	return sizes
}

// scale returns the number of pending entries for which each added one stands.
func (p *PendingList) scale() float64 { return float64(p.Total) / float64(max(p.Len(), 1)) }

// memory returns the memory of the group without its references, and without the names of its consumers.
func (p *PendingList) memory(m *model) float64 {
	emptyGroup := m.group(new(radixTree))
	ofEntries := m.group(&p.group) - emptyGroup
	for _, tree := range p.consumers {
		ofEntries += m.radix(tree) - allocatedTree
	}
	return float64(emptyGroup+p.Consumers*m.consumer(0, new(radixTree))) + p.scale()*float64(ofEntries)
}

// reportedBytes returns what MEMORY USAGE before Redis 8.6 counts for the same. It must follow memory.
func (p *PendingList) reportedBytes(m *model) float64 {
	emptyTrees := p.Consumers - min(p.Consumers, uint64(len(p.consumers)))
	if p.Total == 0 {
		emptyTrees++
	}
	ofEntries := p.Len()*streamNACKBytes + p.group.reportedBytes()
	for _, tree := range p.consumers {
		ofEntries += tree.reportedBytes()
	}
	return float64(m.groupStruct()+p.Consumers*reportedConsumer+emptyTrees*reportedRadixNode) + p.scale()*float64(ofEntries)
}
