package rdb

// Reported returns an estimator whose Built imitates MEMORY USAGE, to find the lengths of
// the values behind a running server's sizes. It is not the memory that they use.
func (e *Estimator) Reported() *Estimator {
	other := *e
	other.model.reported = true
	return &other
}

// What MEMORY USAGE of Redis counts for a stream, beside the content of its nodes.
const (
	reportedRadixNode = 4 + 30*8 // before 8.6
	reportedGroup     = 40       // before 8.6, without its tree
	reportedConsumer  = 32       // likewise, and without its name
	reportedStream    = 184      // since 8.6
	reportedNode      = 56
)

// counted returns the size of an allocation that MEMORY USAGE does not round up since Redis 8.6.
func (m *model) counted(n uint64) uint64 {
	if m.reported && m.compact {
		return n
	}
	return m.allocated(n)
}

// raw returns the memory of a string that is stored outside its object. Since 7.2, MEMORY
// USAGE leaves out the unused room of a long string, if that is over a tenth.
func (m *model) raw(length uint64) uint64 {
	needs := sdsBytes(length)
	given := m.allocated(needs)
	if m.reported && m.smallLists && length >= 32<<10 && given-needs > length/10 {
		return needs
	}
	return given
}

// What the counters for the lag of groups add to the structures, since Redis 7.0.
const (
	streamLagBytes = 40
	groupLagBytes  = 8
)

// streamStruct returns the size of a stream's own structure.
func (m *model) streamStruct() uint64 {
	if m.withoutLag {
		return streamBytes - streamLagBytes
	}
	return streamBytes
}

// groupStruct returns what MEMORY USAGE before Redis 8.6 counts for a group without its tree.
func (m *model) groupStruct() uint64 {
	if m.withoutLag {
		return reportedGroup - groupLagBytes
	}
	return reportedGroup
}

// reportedAroundNode returns what MEMORY USAGE before Redis 8.6 counts for a stream with one node, without that node.
func (m *model) reportedAroundNode() uint64 {
	return m.streamStruct() + streamIDBytes + 2*reportedRadixNode
}
