package rdb

import "encoding/binary"

// The format versions that introduced newer types. Up to typeStream3, the number
// of a type has the same meaning on all servers. So every server that supports
// such a type can read its payloads, whatever server wrote them.
const (
	versionOfRedis5  = 9
	versionOfRedis70 = 10
	versionOfRedis72 = 11
)

// Widen changes the version of a DUMP payload to the oldest that supports the
// payload's type, so that more servers accept it. Servers refuse versions newer
// than their own, and Redis and Valkey refuse each other's versions, even if
// they could read the value. Widen does not change damaged payloads, or those
// with a type that only one product has.
func Widen(payload []byte) {
	t, version, _ := splitPayload(payload)
	oldest := WidestVersion(t, version)
	sumAt := len(payload) - crcBytes
	if oldest < version && CRC64(0, payload[:sumAt]) == binary.LittleEndian.Uint64(payload[sumAt:]) {
		appendFooter(payload[:len(payload)-footerBytes], 0, oldest) // overwrites the old footer
	}
}

// WidestVersion returns the version that Widen gives to a payload. Whoever makes a payload with
// it saves the two checksums that Widen would compute.
func WidestVersion(t Type, version uint16) uint16 {
	switch {
	case t <= typeStream && t != typeModule && t != typeModule2:
		return min(version, versionOfRedis5)
	case t > typeStream && t <= TypeStream2:
		return min(version, versionOfRedis70)
	case t == TypeSetListpack || t == typeStream3:
		return min(version, versionOfRedis72)
	}
	return version
}

// Older converts a DUMP payload of Redis 7.2 or later, or of Valkey, to a form
// that Redis 7.0 can read. Only packed sets and streams need this. Streams lose
// their consumers' active times, and the data that Redis 8.6 and later use to
// detect duplicate entries.
//
// Older returns all other payloads unchanged. Among them are Redis 8.8 streams
// with entries released by XNACK, which older servers cannot represent.
func Older(payload []byte) []byte {
	switch t, version, _ := splitPayload(payload); t {
	case TypeSetListpack:
		return olderSet(payload)
	case typeStream3:
		return olderStream(payload, 3)
	case typeStream4, typeStream5:
		if version < ValkeyVersion { // these numbers have other meanings in Valkey's payloads
			return olderStream(payload, 4+int(t-typeStream4))
		}
	}
	return payload
}

func olderSet(payload []byte) []byte {
	var v Value
	if err := v.ReadDump(payload); err != nil {
		return payload
	}
	d := BeginDump(make([]byte, 0, len(payload)+binary.MaxVarintLen64), TypeSet)
	d.Count(v.Len())
	for i := range v.Len() {
		d.Text(v.Text(i))
	}
	return d.End()
}

// olderStream converts a stream from the third or a later layout to the second.
func olderStream(payload []byte, layout int) []byte {
	body := payload[1 : len(payload)-footerBytes]
	s := NewMemorySkimmer(body)
	w := &s.w
	for nodes := w.count(); nodes > 0 && w.err == nil; nodes-- {
		w.skipString()
		w.skipString()
	}
	w.counts(8) // length, three ids of two numbers each, and number of entries added
	older, copied := make([]byte, 0, len(body)), 0
	for groups := w.count(); groups > 0 && w.err == nil; groups-- {
		w.skipString()
		w.counts(3)
		for pending := w.count(); pending > 0 && w.err == nil; pending-- {
			w.skip(streamIDBytes + millisBytes)
			w.count()
		}
		for consumers := w.count(); consumers > 0 && w.err == nil; consumers-- {
			w.skipString()
			w.skip(millisBytes)
			older = append(older, body[copied:w.at]...)
			w.skip(millisBytes) // the consumer's active time
			copied = w.at
			w.skip(uint64(w.elements(streamIDBytes)) * streamIDBytes)
		}
		if layout >= 5 {
			older = append(older, body[copied:w.at]...)
			if w.count() > 0 { // entries released by XNACK
				return payload
			}
			copied = w.at
		}
	}
	if layout >= 4 {
		older = append(older, body[copied:w.at]...)
		s.producers()
		copied = w.at
	}
	if w.err != nil || w.at != len(body) {
		return payload
	}
	return AppendPayload(make([]byte, 0, len(payload)), TypeStream2, versionOfRedis70, append(older, body[copied:]...))
}
