package rdb

// streamIDBytes is the length of an unpacked entry id.
const streamIDBytes = 16

func skipStream(layout int) func(*Skimmer) uint64 {
	return func(s *Skimmer) uint64 { return s.stream(layout) }
}

// stream skips a stream in one of its five layouts, and returns its memory.
func (s *Skimmer) stream(layout int) uint64 {
	w, e := &s.w, &s.entry
	var scratch [blobHeadBytes]byte
	bytes, last := uint64(0), uint64(0)
	var tree radixTree
	s.elements(EncodingStream, func() {
		tree.add(w.string()) // the ids in the node are relative to this one
		_, length := w.blob(&scratch)
		if last > 0 {
			bytes += allocated(last)
		}
		last = length
	})
	e.Elements = w.count()
	w.counts(2) // last id
	if layout >= 2 {
		w.counts(5) // first id, largest deleted id, and number of entries ever added
	}
	bytes = s.model.stream(&tree, bytes, last)
	if last > 0 && last < StreamNodeBytes {
		e.RoomBytes = StreamNodeBytes - allocated(last)
	}
	var references uint64
	for groups := w.count(); groups > 0 && w.err == nil; groups-- {
		own, shared := s.group(layout)
		bytes += own
		references = max(references, shared)
	}
	bytes += references
	if layout >= 4 {
		bytes += s.producers()
	}
	return bytes
}

// group skips a consumer group, and returns its memory and that of its references.
func (s *Skimmer) group(layout int) (bytes, references uint64) {
	w := &s.w
	w.skipString()
	w.counts(2) // last delivered id
	if layout >= 2 {
		w.count() // number of entries read
	}
	s.entry.Groups++
	var pending radixTree
	for n := w.count(); n > 0 && w.err == nil; n-- {
		s.entry.Pending++
		pending.add(w.bytes(streamIDBytes))
		w.skip(millisBytes) // time of delivery
		w.count()           // number of deliveries
		s.countElement()
	}
	bytes = s.model.group(&pending)
	for n := w.count(); n > 0 && w.err == nil; n-- {
		s.entry.Consumers++
		name := w.skipString()
		w.skip(millisBytes) // the consumer's seen time
		if layout >= 3 {
			w.skip(millisBytes) // the consumer's active time
		}
		var own radixTree
		s.ids(&own)
		bytes += s.model.consumer(name, &own)
	}
	if layout >= 5 {
		s.ids(new(radixTree)) // entries released by XNACK
	}
	return bytes, s.model.references(&pending)
}

// ids reads unpacked ids and adds them to tree.
func (s *Skimmer) ids(tree *radixTree) {
	for n := s.w.count(); n > 0 && s.w.err == nil; n-- {
		tree.add(s.w.bytes(streamIDBytes))
		s.countElement()
	}
	s.countElement()
}

// producers skips the data that a stream uses to detect duplicate entries, and
// returns its memory.
func (s *Skimmer) producers() uint64 {
	w := &s.w
	bytes := uint64(0)
	w.counts(2) // limits for the data of producers
	for n := w.count(); n > 0 && w.err == nil; n-- {
		bytes += allocated(w.skipString())
		for ids := w.count(); ids > 0 && w.err == nil; ids-- {
			bytes += allocated(w.skipString()) + streamIDBytes
			w.counts(2)
			s.countElement()
		}
	}
	w.counts(2) // counts of added and refused entries
	return bytes
}
