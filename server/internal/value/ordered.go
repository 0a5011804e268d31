package value

import (
	"slices"
	"sort"
	"unsafe"

	"slotbench/internal/redis/rdb"
)

// ordered is a list of records that are sorted by ID. The records are in chunks
// of limited size, so that a change moves only a few records. If a record has
// no pointers, the garbage collector need not scan the list.
type ordered[T identified] struct {
	chunks [][]T // every chunk has at least one record
	count  int
	room   int // total capacity of the chunks, in records
}

type identified interface{ id() rdb.StreamID }

const (
	chunkRecords    = 128
	minChunkRecords = 4
	chunkHeadBytes  = int64(unsafe.Sizeof([]byte(nil)))
)

// bytes returns the size of the list's memory.
func (o *ordered[T]) bytes() int64 {
	var record T
	return int64(o.room)*int64(unsafe.Sizeof(record)) + int64(cap(o.chunks))*chunkHeadBytes
}

// place returns the position of the first record whose ID is not less than id.
// The result found reports whether that record has exactly this ID. If there is
// no such record, chunk is len(o.chunks).
func (o *ordered[T]) place(id rdb.StreamID) (chunk, at int, found bool) {
	last := len(o.chunks) - 1
	if last < 0 || o.after(last, id) { // a frequent case, since new entries have the largest IDs
		return last + 1, 0, false
	}
	if o.after(0, id) { // false in most cases, since the oldest entries are acknowledged first
		chunk = sort.Search(last, func(i int) bool { return !o.after(i, id) })
	}
	records := o.chunks[chunk]
	at = sort.Search(len(records), func(i int) bool { return records[i].id().Compare(id) >= 0 })
	return chunk, at, records[at].id() == id
}

// after reports whether an ID is larger than all IDs in a chunk.
func (o *ordered[T]) after(chunk int, id rdb.StreamID) bool {
	records := o.chunks[chunk]
	return records[len(records)-1].id().Compare(id) < 0
}

// seek returns the first record whose ID is not less than id. It returns nil if
// there is none.
func (o *ordered[T]) seek(id rdb.StreamID) *T {
	if chunk, at, _ := o.place(id); chunk < len(o.chunks) {
		return &o.chunks[chunk][at]
	}
	return nil
}

// find returns the record with this ID, or nil if there is none.
func (o *ordered[T]) find(id rdb.StreamID) *T {
	if chunk, at, found := o.place(id); found {
		return &o.chunks[chunk][at]
	}
	return nil
}

// last returns the last record. The list must not be empty.
func (o *ordered[T]) last() *T {
	records := o.chunks[len(o.chunks)-1]
	return &records[len(records)-1]
}

// each calls visit for each record whose ID is >= from, until visit
// returns false. visit must not add or remove records.
func (o *ordered[T]) each(from rdb.StreamID, visit func(*T) bool) {
	chunk, at, _ := o.place(from)
	for ; chunk < len(o.chunks); chunk, at = chunk+1, 0 {
		for ; at < len(o.chunks[chunk]); at++ {
			if !visit(&o.chunks[chunk][at]) {
				return
			}
		}
	}
}

// add adds a record, and returns a pointer to it in the list. If the list
// already has a record with the same ID, add returns that one and changes
// nothing.
func (o *ordered[T]) add(record T) (added *T, isNew bool) {
	chunk, at, found := o.place(record.id())
	if found {
		return &o.chunks[chunk][at], false
	}
	o.count++
	if chunk == len(o.chunks) && chunk > 0 && len(o.chunks[chunk-1]) < chunkRecords {
		chunk--
		at = len(o.chunks[chunk])
	}
	switch {
	case chunk == len(o.chunks):
		room := chunkRecords
		if chunk == 0 {
			room = minChunkRecords
		}
		o.chunks = append(o.chunks, o.alloc(room))
	case len(o.chunks[chunk]) == chunkRecords:
		upper := o.alloc(chunkRecords)
		upper = append(upper, o.chunks[chunk][chunkRecords/2:]...)
		o.chunks[chunk] = o.chunks[chunk][:chunkRecords/2]
		o.chunks = slices.Insert(o.chunks, chunk+1, upper)
		if at > chunkRecords/2 {
			chunk, at = chunk+1, at-chunkRecords/2
		}
	case len(o.chunks[chunk]) == cap(o.chunks[chunk]):
		o.resize(chunk, min(2*len(o.chunks[chunk]), chunkRecords))
	}
	o.chunks[chunk] = slices.Insert(o.chunks[chunk], at, record)
	return &o.chunks[chunk][at], true
}

// remove removes the record with this ID. It returns false if there is none.
func (o *ordered[T]) remove(id rdb.StreamID) bool {
	chunk, at, found := o.place(id)
	if !found {
		return false
	}
	o.count--
	if o.count == 0 {
		*o = ordered[T]{}
		return true
	}
	o.chunks[chunk] = slices.Delete(o.chunks[chunk], at, at+1)
	left := len(o.chunks[chunk])
	switch next := chunk + 1; {
	case left == 0:
		o.drop(chunk)
	case left > chunkRecords/4:
	case next < len(o.chunks) && left+len(o.chunks[next]) <= chunkRecords/2:
		o.resize(chunk, max(cap(o.chunks[chunk]), chunkRecords))
		o.chunks[chunk] = append(o.chunks[chunk], o.chunks[next]...)
		o.drop(next)
	case len(o.chunks) == 1 && left < cap(o.chunks[chunk])/4 && left > minChunkRecords:
		o.resize(chunk, 2*left)
	}
	return true
}

// alloc returns an empty chunk with the given capacity.
func (o *ordered[T]) alloc(room int) []T {
	o.room += room
	return make([]T, 0, room)
}

// resize moves a chunk to a new slice with the given capacity.
func (o *ordered[T]) resize(chunk, room int) {
	if old := o.chunks[chunk]; room != cap(old) {
		o.room -= cap(old)
		o.chunks[chunk] = append(o.alloc(room), old...)
	}
}

// drop removes a chunk.
func (o *ordered[T]) drop(chunk int) {
	o.room -= cap(o.chunks[chunk])
	if chunk > 0 {
		o.chunks = slices.Delete(o.chunks, chunk, chunk+1)
		return
	}
	o.chunks[0] = nil // do not move the other chunks, since a queue loses its first chunk repeatedly
	o.chunks = o.chunks[1:]
}
