package rdb

import (
	"encoding/binary"
	"testing"
)

// TestEndOfHashesWhoseFieldsExpire covers the layouts of Redis; the tests of
// analyze cover Valkey's with a real server.
func TestEndOfHashesWhoseFieldsExpire(t *testing.T) {
	const first = 1_900_000_000_000
	packed := func(expiries ...uint64) string {
		p := make([]byte, 6)
		for _, at := range expiries {
			p = append(p, 0x81, 'f', 2, 0x81, 'v', 2, 0xF4)
			p = append(binary.LittleEndian.AppendUint64(p, at), 9)
		}
		p = append(p, 0xFF)
		binary.LittleEndian.PutUint32(p, uint32(len(p)))
		p[4] = byte(3 * len(expiries))
		return string(p)
	}
	d := newDumpFile("REDIS0012")
	d.op(byte(typeHashExpiring)).texts("all").millis(first).lengths(2, 1).texts("f", "v").lengths(6).texts("g", "w")
	d.op(byte(typeHashExpiring)).texts("some").millis(first).lengths(2, 1).texts("f", "v").lengths(0).texts("g", "w")
	d.op(byte(typeHashListpackExpiring)).texts("packed").millis(first).texts(packed(first+2, first+7, first))
	d.op(byte(typeHashListpackExpiring)).texts("some packed").millis(first).texts(packed(first, 0))
	d.op(opExpireMS).millis(first - 1).op(byte(typeHashListpackExpiring)).texts("sooner").millis(first).texts(packed(first))
	s := NewMemorySkimmer(d.end())
	for _, want := range []int64{first + 5, 0, first + 7, 0, first - 1} {
		e, err := s.Next()
		if err != nil {
			t.Fatal(err)
		}
		if got := e.EndMillis(); got != want {
			t.Errorf("%s ends at %d, want %d", e.Key, got, want)
		}
	}
}
