package rdb

import "math"

// maxKeptBytes is about the length of the longest value that Keep keeps.
const maxKeptBytes = 64 << 20

// Keep makes the Skimmer keep the encoded values of some keys for Kept, unless they
// are huge. The entry that wanted gets has only its key, database and kind.
func (s *Skimmer) Keep(wanted func(*Entry) bool) {
	s.keeps = wanted
	s.keptLimit = maxKeptBytes
}

// KeepWhole is like Keep, but keeps all values, of any length.
func (s *Skimmer) KeepWhole() {
	s.keeps = func(*Entry) bool { return true }
	s.keptLimit = math.MaxInt
}

// Kept returns the encoded value of the last key, or nil if the value was not
// kept. To decode the value, pass it to Walk with the returned type and
// version. It is valid until the next key is read.
func (s *Skimmer) Kept() (t Type, version uint16, value []byte) {
	return s.keptType, s.version(), s.kept
}

// version returns the file's version as a DUMP payload would state it. Valkey's
// versions are higher than Redis's.
func (s *Skimmer) version() uint16 {
	if s.info.Product == Valkey {
		return max(uint16(s.info.Version), ValkeyVersion)
	}
	return uint16(s.info.Version)
}

// keep calls skip, and keeps the value that it skips.
func (s *Skimmer) keep(skip func(*Skimmer) uint64) uint64 {
	if s.keeps == nil || !s.keeps(&s.entry) {
		s.kept = nil
		return skip(s)
	}
	s.w.recordUpTo(s.keptLimit)
	bytes := skip(s)
	s.kept = s.w.take()
	return bytes
}

// SkimDump describes the value in a DUMP payload without decoding it: the kind,
// the number of elements, and the memory. name is the length of the key. The
// payload may be incomplete; the kind is known from its start. The checksum is
// not verified.
func SkimDump(payload []byte, name int) (e Entry, t Type, version uint16, value []byte) {
	t, version, value = splitPayload(payload)
	if value == nil {
		return e, 0, 0, nil
	}
	s := Skimmer{w: window{buf: value}, info: Info{Version: int(version)}}
	if version >= ValkeyVersion {
		s.info.Product = Valkey
	}
	s.model = newModel(&s.info, false)
	if l := layoutOf(t, version); l.skip != nil {
		s.entry.Kind, s.entry.Key = l.kind, make([]byte, name)
		s.skipValue(l)
	}
	if s.w.err != nil {
		value = nil
	}
	s.entry.Key = nil
	return s.entry, t, version, value
}
