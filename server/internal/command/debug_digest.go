package command

import (
	"crypto/sha1"
	"encoding/binary"
	"fmt"

	"slotbench/internal/redis/listpack"
	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/datatypes"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// digest is the digest that Redis computes with DEBUG DIGEST. It combines SHA-1
// sums. For a list, the order of the elements changes the digest; for a set, it
// does not.
type digest [sha1.Size]byte

// xor adds data to the digest. The order of calls does not matter.
func (d *digest) xor(data []byte) {
	for i, b := range sha1.Sum(data) {
		d[i] ^= b
	}
}

// mix adds data to the digest. The order of calls matters.
func (d *digest) mix(data []byte) {
	d.xor(data)
	*d = sha1.Sum(d[:])
}

// redisTypes maps the types to the numbers that Redis uses for them.
var redisTypes = map[store.Type]uint32{
	store.String: 0, store.List: 1, store.Set: 2, store.SortedSet: 3, store.Hash: 4, store.Stream: 6,
}

// add adds the value of a key, and whether the key has an expiry.
func (d *digest) add(e store.Entry) {
	d.mix(binary.BigEndian.AppendUint32(nil, redisTypes[e.Type]))
	switch e.Type {
	case store.String:
		d.mix(e.Value)
	case store.List:
		datatypes.EachElement(e, func(element []byte) bool { d.mix(element); return true })
	case store.Set:
		datatypes.EachElement(e, func(member []byte) bool { d.xor(member); return true })
	case store.SortedSet:
		datatypes.EachScored(e, func(member []byte, score float64) { d.pair(member, value.AppendScore(nil, score)) })
	case store.Hash:
		datatypes.EachField(e, func(field, value listpack.Value) {
			var a, b [handler.MaxIntBytes]byte
			d.pair(field.Bytes(a[:]), value.Bytes(b[:]))
		})
	}
	if s, ok := e.Object.(*value.Stream); ok {
		d.addStream(s)
	}
	if e.ExpireAtMillis != 0 {
		d.xor([]byte("!!expire!!"))
	}
}

// addStream adds the entries of a stream. As in Redis, the digest does not
// depend on the consumer groups.
func (d *digest) addStream(s *value.Stream) {
	for i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, false); i.Next(); {
		d.mix(fmt.Appendf(nil, "%d.%d", i.ID.Millis, i.ID.Seq))
		for i.Fields > 0 {
			var a, b [handler.MaxIntBytes]byte
			name, text := i.Field()
			d.mix(name.Bytes(a[:]))
			d.mix(text.Bytes(b[:]))
		}
	}
}

// pair adds two strings that belong together, such as a field and its value.
func (d *digest) pair(first, second []byte) {
	var own digest
	own.mix(first)
	own.mix(second)
	d.xor(own[:])
}

// addKey adds the digest of a key to that of the database. A database without
// keys has the digest 0. Before the first key, addKey adds the number of the
// database, which is 0.
func (d *digest) addKey(key digest) {
	if *d == (digest{}) {
		d.mix(make([]byte, 4))
	}
	d.xor(key[:])
}
