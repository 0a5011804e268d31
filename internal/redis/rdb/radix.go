package rdb

// radixTree counts the nodes of a server's radix tree over stream ids, which
// must be added in order. There is a node for each position where ids diverge,
// for each run of bytes between two such positions, and for the end of each id.
type radixTree struct {
	ids, nodes uint64
	last       [streamIDBytes]byte
	forks      [streamIDBytes]int // positions at which the path of the last id forks, ascending
	ended      bool
	depth      int // number of forks
}

// add adds the next id. It ignores an id with a wrong length.
func (t *radixTree) add(id []byte) {
	if len(id) != streamIDBytes {
		return
	}
	t.ids++
	t.nodes++
	if t.ids > 1 {
		same := 0
		for same < streamIDBytes-1 && id[same] == t.last[same] {
			same++
		}
		t.close(same)
		if t.depth == 0 || t.forks[t.depth-1] != same {
			t.forks[t.depth] = same
			t.depth++
			t.nodes++
		}
	}
	copy(t.last[:], id)
}

// close counts the runs of bytes in the last id's path beyond the given
// position. No later id shares that part of the path.
func (t *radixTree) close(same int) {
	from := streamIDBytes
	for t.depth > 0 && t.forks[t.depth-1] > same {
		t.depth--
		t.segment(from - t.forks[t.depth] - 1)
		from = t.forks[t.depth]
	}
	t.segment(from - same - 1)
}

func (t *radixTree) segment(bytes int) {
	if bytes > 0 {
		t.nodes++
	}
}

// end counts the remaining nodes. No id may be added after it.
func (t *radixTree) end() {
	if t.ids > 0 && !t.ended {
		t.close(-1)
	}
	t.ended = true
}

// reportedBytes returns what MEMORY USAGE before Redis 8.6 counts for the tree. It must follow end.
func (t *radixTree) reportedBytes() uint64 { return t.ids*streamIDBytes + t.nodes*reportedRadixNode }
