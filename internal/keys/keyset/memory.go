package keyset

// A key has one size in every command: what it adds to used_memory. That is its value as MEMORY
// USAGE or the model of an RDB file gives it, with its entries in the server's tables.
//
// Sizes are never scaled to used_memory, which also has buffers, scripts and much else. It decides
// only one thing that nothing else tells. A server gives the last node of a stream 4 kB, however
// few entries that has, but a stream that it has loaded has no such room.

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// Sizing holds the sums of what the readers have added to the sizes of keys.
type Sizing struct {
	// TableBytes is the sum of Key.TableBytes. It is 0 if the inputs give sizes without it.
	TableBytes uint64 `json:"table_bytes,omitempty"`
	// RoomBytes is the most free room that streams can have. FreedBytes is the part
	// of it that their sizes leave out, since used_memory has no space for it.
	RoomBytes  uint64 `json:"stream_room_bytes,omitempty"`
	FreedBytes uint64 `json:"stream_room_left_out_bytes,omitempty"`
	// UnaskedBytes is the size of the scanned streams that are not corrected for pending entries, if they have any.
	UnaskedBytes uint64 `json:"streams_unasked_bytes,omitempty"`
	// RoughBytes is the size of the keys with Key.Rough. None of them has more than LargestRoughBytes.
	RoughBytes        uint64 `json:"rough_bytes,omitempty"`
	LargestRoughBytes uint64 `json:"largest_rough_bytes,omitempty"`
	// TablesLeftOut is set if Options.Like has taken table entries out of some size.
	TablesLeftOut bool `json:"-"`
	// SharedLeftOut counts the shared integers that a filter by idle time could not judge.
	SharedLeftOut uint64 `json:"shared_integers_left_out,omitempty"`
	// OtherAllocator is set if a scan has met a size that the model of an RDB file cannot give.
	OtherAllocator bool `json:"other_allocator,omitempty"`
	// Uncorrected is set if a summary file of version 1 has collections that MEMORY USAGE miscounts.
	Uncorrected bool `json:"collections_uncorrected,omitempty"`
}

func (s *Sizing) add(o *Sizing) {
	s.TablesLeftOut = s.TablesLeftOut || o.TablesLeftOut
	s.TableBytes += o.TableBytes
	s.RoomBytes += o.RoomBytes
	s.UnaskedBytes += o.UnaskedBytes
	s.RoughBytes += o.RoughBytes
	s.LargestRoughBytes = max(s.LargestRoughBytes, o.LargestRoughBytes)
	s.SharedLeftOut += o.SharedLeftOut
	s.FreedBytes += o.FreedBytes
	s.OtherAllocator = s.OtherAllocator || o.OtherAllocator
	s.Uncorrected = s.Uncorrected || o.Uncorrected
}

// Likeness says how a reading must size its keys to be comparable with an earlier one.
type Likeness struct {
	withoutTables bool // and with all the room of streams
	asReported    bool // a scan corrects nothing
	// readsLengths lets a scan read the lengths that a correction needs, even if that counts as a use of the keys.
	readsLengths bool
}

// Likeness returns how to size a later reading of the same keys. A table without table entries has the
// sizes of MEMORY USAGE or of a model. A summary file was made with the lengths of all collections.
func (s *Summary) Likeness() Likeness {
	isPlainTable := s.HasBytes && s.TableBytes == 0 && s.Measured == 0 && !s.HasModelledMemory()
	return Likeness{
		withoutTables: isPlainTable,
		asReported:    isPlainTable && !s.SizedByModel(),
		readsLengths:  s.Measured > 0 && s.Uncounted == 0 && !s.IsMiscounted(),
	}
}

// SizedByModel reports whether the sizes come from the model of an RDB file, and not from a scan. Of the
// tables, only the export of such a file has encodings.
func (s *Summary) SizedByModel() bool {
	if s.Measured > 0 || s.HasModelledMemory() {
		return s.HasModelledMemory()
	}
	return slices.ContainsFunc(s.Values.Types(), func(t TypeTotal) bool { return t.Encoding != rdb.EncodingUnknown.String() })
}

// IsMiscounted reports whether a server has refused what the correction of some sizes needs.
func (s *Summary) IsMiscounted() bool {
	return slices.ContainsFunc(s.Servers(), func(server footprint.Server) bool { return server.Miscounts })
}

// TableBytesPerKey returns the mean of Key.TableBytes.
func (s *Summary) TableBytesPerKey() float64 {
	return float64(s.TableBytes) / float64(max(s.Keys, 1))
}

// ModelBytes returns the size of a key as Summary.Estimator counts it: without its table entries, and
// with the errors of MEMORY USAGE. Whatever builds or simulates the value starts from that.
func (k *Key) ModelBytes() uint64 { return uint64(int64(k.Bytes) - k.addedBytes) }

// Expires reports whether the key is known to have a time to live.
func (k *Key) Expires() bool { return k.HasTTL && k.TTL != NoTTL }

// addEntries adds a key's entries in the server's tables to its size.
func (k *Key) addEntries(entries *rdb.Entries, shared bool) {
	k.TableBytes = entries.Of(k.Expires(), shared)
	k.addedBytes = int64(k.TableBytes)
	k.Bytes += k.TableBytes
}

// resize replaces a part of a key's size. It must follow addEntries.
func (k *Key) resize(from, to uint64) {
	k.Bytes = k.Bytes - from + to
	k.addedBytes += int64(to) - int64(from)
}

// addWithRoom is addKey for a key whose size includes some room, of which a share is left out.
func (w *worker) addWithRoom(e *Key, roomBytes uint64, freedShare float64) (added bool) {
	e.RoomBytes = roomBytes
	e.FreedBytes = uint64(freedShare * float64(roomBytes))
	e.resize(e.FreedBytes, 0)
	return w.addKey(e)
}

// maxHeldStreams limits the streams of one server that wait for the end of its keys. Any further
// ones count with their room.
const maxHeldStreams = 1 << 20

// freedShareOf returns the share of the streams' room that a server cannot have. Its keys add up
// to allBytes with that room, and used_memory leaves dataBytes for them.
func freedShareOf(roomBytes, allBytes, dataBytes float64) float64 {
	excess := allBytes - dataBytes
	switch {
	case roomBytes == 0, !footprint.IsNotable(excess, allBytes):
		return 0
	case roomBytes-excess <= footprint.NotableBytes: // a few clients take as much
		return 1
	}
	return excess / roomBytes
}

// sizingNotices returns what follows from the way in which servers store values.
func (s *Summary) sizingNotices() (found notice.List) {
	counted := s.Values.Kind(rdb.Stream).Bytes // 0 for a reading that only passes its keys on
	if counted > 0 && footprint.IsNotable(float64(s.RoomBytes), float64(s.Bytes)) {
		most := counted + s.FreedBytes
		found.Addf(StreamRoom, "The streams take between %s and %s, since each has up to 4 kB of free room until the server reloads it. "+
			"They count with %s.", human.Bytes(most-min(most, s.RoomBytes)), human.Bytes(most), human.Bytes(counted))
	}
	if footprint.IsNotable(float64(s.UnaskedBytes), float64(s.Bytes)) {
		found.Addf(StreamsUnasked, "Streams of %s were not asked for pending entries, which MEMORY USAGE counts up to seven times. That "+
			"needs XINFO and XPENDING, and before Redis 7.2 would reset idle times%s.", human.Bytes(s.UnaskedBytes), s.ReplicationAdvice())
	}
	if s.SharedLeftOut > 0 {
		found.Addf(SharedIdle, "--idle leaves out %s with an integer from 0 to 9,999. The server shares these values, and keeps no idle time for their keys.",
			human.Counted(s.SharedLeftOut, "key"))
	}
	if s.IsMiscounted() {
		found.Addf(Uncorrected, "Large collections have the sizes that MEMORY USAGE gives them, which are up to 65 %% too high on this server. "+
			"To correct them, analyze needs OBJECT ENCODING, CLIENT NO-TOUCH, HLEN, SCARD and ZCARD, or --replication.")
	}
	return append(found, s.uncorrectedNotices()...)
}
