package partupgrade

import (
	"cmp"
	"encoding/json/v2"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
)

// toVersion2 gives a file of version 1 the sizes of a new reading.
func toVersion2(f *partfile.File) error {
	var old file
	sections := []struct {
		text  *[]byte
		value any
	}{{(*[]byte)(&f.Sums), &old.sums}, {(*[]byte)(&f.Templates), &old.templates}, {(*[]byte)(&f.Top), &old.top}}
	for _, s := range sections {
		if *s.text == nil {
			continue
		}
		if err := json.Unmarshal(*s.text, s.value); err != nil {
			return partfile.Damaged(err)
		}
	}
	for _, l := range old.templates.leaves() {
		l.ModelBytes = l.Bytes
	}
	model := old.sums.scanner()
	old.markUncorrected(model)
	if old.sums.Measured > 0 && (model == nil || model.Miscounts(rdb.Stream)) {
		old.sums.addUnasked()
		old.sums.addRough()
	}
	if old.sums.isBeyondCorrection(model) {
		model = nil
	}
	if entries := old.sums.entries(); entries.KeyBytes > 0 {
		old.sums.addRoom(model)
		old.resize(sizing{entries, model})
	}
	if excess, known := old.sums.mostExcess(); known {
		old.sums.UnaskedBytes = min(old.sums.UnaskedBytes, uint64(excess/rdb.MostPendingShare))
	}
	for _, s := range sections {
		if *s.text == nil {
			continue
		}
		text, err := json.Marshal(s.value)
		if err != nil {
			return partfile.Damaged(err)
		}
		*s.text = text
	}
	return nil
}

// entries returns what the sizes of a file lack, by its first RDB file, append-only file or scan.
// Sizes from tables and from statistics of slots stay as they were given.
func (s *sums) entries() rdb.Entries {
	if !s.HasBytes || s.SlotsOnly {
		return rdb.Entries{}
	}
	for _, in := range s.Read {
		switch {
		case in.Version > 0, in.Format == "aof":
		case s.Measured == 0 || in.Scanned.Version == "":
			continue
		case in.isBuiltIn():
			return rdb.Entries{}
		case in.OtherProduct != "":
			return rdb.Entries{KeyBytes: product.Named(in.OtherProduct).FreeTableBytes}
		}
		entries := new(in.server()).Entries()
		if s.Measured == 0 && s.Timed != nil { // an RDB file has idle times only under an LRU policy, which shares no integer
			entries.SharedBytes = 0
		}
		return entries
	}
	return rdb.Entries{}
}

// server returns what the memory model needs to know about the server of an input.
func (in *input) server() rdb.Info {
	server := rdb.Info{Server: cmp.Or(in.Server, in.Scanned.Version), Version: in.Version}
	if cmp.Or(in.Product, in.Scanned.Product) == rdb.Valkey.String() {
		server.Product = rdb.Valkey
	}
	return server
}

// isBuiltIn reports whether the built-in server was scanned, whose sizes include its tables. The
// file does not name it, but no other server has memory of its own and none for clients, scripts or fragmentation.
func (in *input) isBuiltIn() bool {
	if len(in.Servers) == 0 || in.OtherProduct != "" {
		return false
	}
	first := &in.Servers[0]
	return first.Base > 0 && first.Clients+first.Scripts+first.Lua+first.Fragmentation == 0
}

// scanner returns the model whose errors the first scanned server has in MEMORY USAGE, or nil if there is none.
func (s *sums) scanner() *rdb.Estimator {
	in := lists.Find(s.Read, func(in *input) bool { return in.Scanned.Version != "" })
	switch {
	case in == nil || s.Measured == 0 || in.isBuiltIn():
		return nil
	case in.OtherProduct == "":
		return rdb.NewEstimator(in.server(), false)
	case product.Named(in.OtherProduct).MiscountsStreams:
		return rdb.NewEstimator(rdb.Info{}, false) // Redis 7.0, which miscounts no other type
	default:
		return nil
	}
}

// markUncorrected marks a file with collections that cannot be corrected. Without names, a file
// also lacks the classes of its sets.
func (f *file) markUncorrected(model *rdb.Estimator) {
	s := &f.sums
	for _, in := range s.Read {
		for i := range in.Servers {
			in.Servers[i].Miscounts = false // it now means that a scan has lacked a permission
		}
	}
	if model == nil {
		return
	}
	for _, t := range s.Types {
		kind := rdb.ParseKind(t.Type)
		unclearSet := kind == rdb.Set && rdb.ParseEncoding(t.Encoding) == rdb.EncodingUnknown
		if model.Miscounts(kind) && (s.isBeyondCorrection(model) || unclearSet) {
			s.Uncorrected = true
		}
	}
}

// isBeyondCorrection reports whether the corrections of a scanner need more than a file tells. Since Redis 8.6, they
// need the length and the encoding of each key. On 6.2, they need to know which streams have their room, if that matters.
func (s *sums) isBeyondCorrection(model *rdb.Estimator) bool {
	if model == nil || !model.OmitsRoom() {
		return false
	}
	allBytes := lists.SumOf(s.Types, func(t total) uint64 { return t.Bytes })
	return model.Miscounts(rdb.List) || footprint.IsNotable(float64(s.streams()*rdb.StreamNodeBytes), float64(allBytes))
}

// streams returns the number of streams.
func (s *sums) streams() (keys uint64) {
	for _, t := range s.Types {
		if t.Type == rdb.Stream.String() {
			keys += t.Keys
		}
	}
	return keys
}

// addUnasked notes how much of a scan's streams may be consumer groups, which version 1 has not corrected. It
// describes only the largest streams, so all others are in doubt, up to mostExcess.
func (s *sums) addUnasked() {
	all := lists.SumOf(lists.Where(s.Types, func(t total) bool { return t.Type == rdb.Stream.String() }), func(t total) uint64 { return t.Bytes })
	described := lists.SumOf(s.Streams, func(one stream) uint64 { return one.Bytes })
	pending := lists.SumOf(s.Streams, func(one stream) uint64 { return min(one.Bytes, one.Pending*rdb.MostReportedPendingBytes) })
	s.UnaskedBytes = min(all, pending+all-min(all, described))
}

// mostExcess returns the most by which the scanned streams can be too large. It is what all keys exceed used_memory
// by, plus what can hide that: memory that no server itemizes, and collections whose rough sizes are too small.
func (s *sums) mostExcess() (bytes float64, known bool) {
	for _, t := range s.Types {
		if kind := rdb.ParseKind(t.Type); kind != rdb.Stream && kind.MayBeRough() {
			bytes += rdb.RoughShare * float64(t.Bytes)
		}
	}
	for _, in := range s.Read {
		if len(in.Servers) == 0 || in.OtherProduct != "" { // the tables of another product are known only on average
			return 0, false
		}
		for _, one := range in.Servers {
			if !one.Compared {
				return 0, false
			}
			bytes += footprint.NotableBytes - float64(one.Unexplained)
		}
	}
	return max(bytes, 0), true
}

// addRough counts all scanned collections that may be rough, since version 1 does not tell which are small.
func (s *sums) addRough() {
	rough := lists.Where(s.Types, func(t total) bool { return rdb.ParseKind(t.Type).MayBeRough() })
	s.RoughBytes = lists.SumOf(rough, func(t total) uint64 { return t.Bytes })
	s.LargestRoughBytes = s.RoughBytes
}

// addRoom notes the most room that the streams of an RDB file can have. Version 1 counts all of it.
// The streams of a scan get their room from the model, if the server has left it out.
func (s *sums) addRoom(model *rdb.Estimator) {
	if model != nil && model.OmitsRoom() {
		s.RoomBytes += s.streams() * rdb.StreamNodeBytes
	}
	for _, t := range s.Types {
		if s.Measured == 0 && t.Type == rdb.Stream.String() {
			s.RoomBytes += min(t.Bytes, t.Keys*rdb.StreamNodeBytes)
		}
	}
}
