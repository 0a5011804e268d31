package rdb

// Estimator estimates the memory that a server needs for keys. It uses only the
// sizes of their values. For ordinary collections the error is less than 10%.
type Estimator struct {
	info  Info
	model model
}

// NewEstimator returns an estimator for the server that wrote a file, or for
// Redis 7.0 if info is empty. cluster is true if the server is a node of a
// cluster.
func NewEstimator(info Info, cluster bool) *Estimator {
	return &Estimator{info, newModel(&info, cluster)}
}

// String returns the memory used by a key that holds a string. name is the
// length of the key; integer is true if the string is an integer.
func (e *Estimator) String(name int, length uint64, integer bool) uint64 {
	seen := EncodingRaw
	if integer {
		seen = EncodingInt
	}
	return e.model.string(e.model.stringEncoding(seen, name, false, length), name, false, length)
}

// Dump returns the memory used by a key, given its DUMP payload. That is as accurate as
// reading an RDB file. ok is false if the payload cannot be read.
func (e *Estimator) Dump(name string, payload []byte) (bytes uint64, ok bool) {
	t, version, value := splitPayload(payload)
	if value == nil {
		return 0, false
	}
	var key Encoder
	key.Text([]byte(name))
	s := NewMemorySkimmer(append(key.Data, value...))
	s.model = e.model
	s.info = e.info
	s.info.Version = int(version)
	s.info.Product = Redis
	if version >= ValkeyVersion {
		s.info.Product = Valkey
	}
	s.value(t)
	return s.entry.MemoryBytes, s.w.err == nil
}

// Shape describes a collection by its sizes.
type Shape struct {
	Kind      Kind
	Elements  uint64
	TextBytes uint64 // total of all elements; in hashes, of fields and values
	Large     bool   // some element is longer than 64 bytes
	Texts     bool   // some element is not an integer
}

// The default limits on the number of elements in packed collections.
const (
	packedElements = 128
	packedIntegers = 512
)

// Collection returns the memory used by a key that holds a collection. name is
// the length of the key.
func (e *Estimator) Collection(name int, s Shape) uint64 {
	m, n := &e.model, max(s.Elements, 1)
	mean := s.TextBytes / n
	packed := s.Elements <= packedElements && !s.Large
	bytes := uint64(0)
	switch s.Kind {
	case List:
		all := n * listpackEntry(mean)
		nodes := all/(quicklistNodeBytes-listpackHead) + 1
		bytes = m.list(nodes, nodes*allocated(all/nodes+listpackHead), nodes == 1 && m.smallLists)
	case Set:
		switch {
		case !s.Texts && n <= packedIntegers:
			bytes = m.packed(EncodingIntset, 8+n*integerBytes(mean))
		case packed && m.smallLists:
			bytes = m.packed(EncodingListpack, listpackHead+n*listpackEntry(mean))
		default:
			bytes = m.set(n, n*m.member(mean))
		}
	case Hash:
		if packed {
			bytes = m.packed(EncodingListpack, listpackHead+2*n*listpackEntry(mean/2))
		} else {
			bytes = m.hash(n, n*m.field(mean/2, mean-mean/2, false))
		}
	case SortedSet:
		if packed {
			bytes = m.packed(EncodingListpack, listpackHead+n*(listpackEntry(mean)+scoreEntry))
		} else {
			bytes = m.sortedSet(n, n*m.scored(mean))
		}
	case Stream:
		bytes = objectBytes + streamBytes + allocated(max(StreamNodeBytes, s.TextBytes+n*streamEntry))
	default:
		bytes = objectBytes + s.TextBytes
	}
	return bytes + m.key(name, false)
}

// Group returns the memory used by a consumer group of a stream. ids are some consecutive
// ids of the stream, in binary: the closer they are, the less a pending entry needs. Of the
// references of a stream's groups, only the largest count.
func (e *Estimator) Group(consumers, pending uint64, ids [][]byte) (bytes, references uint64) {
	var ofGroup, ofConsumer radixTree
	for _, id := range ids {
		ofGroup.add(id)
		ofConsumer.add(id)
	}
	group := e.model.group(new(radixTree))
	consumer := e.model.consumer(0, new(radixTree))
	ofSample := e.model.group(&ofGroup) + e.model.consumer(0, &ofConsumer) - group - consumer
	sampled := uint64(max(len(ids), 1))
	return group + consumers*consumer + pending*ofSample/sampled, pending * e.model.references(&ofGroup) / sampled
}

const (
	listpackHead = 7 // including the listpack's end marker
	scoreEntry   = 4 // size of a score that is a small number
	streamEntry  = 16
)

// integerBytes returns the size of an integer in an intset. digits is the
// integer's length in decimal.
func integerBytes(digits uint64) uint64 {
	switch {
	case digits <= 4:
		return 2
	case digits <= 9:
		return 4
	}
	return 8
}
