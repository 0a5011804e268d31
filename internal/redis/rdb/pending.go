package rdb

// A pending entry of a stream is in the radix trees of its group and of its consumer. Before Redis 8.6,
// MEMORY USAGE counts 244 bytes for each node of these, and so up to seven times the entry's memory.
// The number of nodes depends on how close the ids are, so the correction needs the ids.

// MostReportedPendingBytes is the most that MEMORY USAGE counts for a pending entry.
const MostReportedPendingBytes = 1040

// MostPendingShare is the most that the errors of pending entries make up of what MEMORY USAGE reports.
const MostPendingShare = 0.87

// PendingList holds the pending entries of one consumer group, or the first of them.
type PendingList struct {
	Total uint64 // the number of all of them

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

// NeedsPendingIDs reports whether PendingExcess needs the entries, and not only their Total.
func (e *Estimator) NeedsPendingIDs() bool { return !e.model.compact }

// uncountedListNode is what MEMORY USAGE since Redis 8.6 leaves out for a pending entry of each group.
// It also leaves out allocatedReferences for each id.
const uncountedListNode = 24

// PendingExcess returns what MEMORY USAGE counts too much for the pending entries of a stream, on a server
// that Miscounts streams. The result may be negative. No entry may be added to the lists afterwards.
func (e *Estimator) PendingExcess(groups []*PendingList) float64 {
	var excess, references float64
	for _, list := range groups {
		own, uncounted := e.model.pendingErrors(list)
		excess += own
		references = max(references, uncounted)
	}
	return excess - references
}

// pendingErrors returns what MEMORY USAGE counts too much for a group, and what it leaves out of its references.
func (m *model) pendingErrors(list *PendingList) (excess, references float64) {
	all := float64(list.Total)
	if m.compact {
		return -uncountedListNode * all, allocatedReferences * all
	}
	if list.Len() == 0 {
		return 0, 0
	}
	used := m.group(&list.group) - m.group(new(radixTree))
	reported := list.Len()*streamNACKBytes + list.group.reportedBytes()
	for _, tree := range list.consumers {
		used += m.radix(tree) - allocatedTree
		reported += tree.reportedBytes()
	}
	scale := all / float64(list.Len())
	return scale * (float64(reported) - float64(used)), scale * float64(m.references(&list.group))
}
