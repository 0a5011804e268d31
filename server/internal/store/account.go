package store

import (
	"sync/atomic"
	"unsafe"
)

// gauge is a number that one goroutine at a time writes, under a slot's lock,
// and that others read without a lock. An ordinary addition is enough, since
// 64-bit processors read and write a word as a whole. An atomic addition would
// cost more than all the other accounting that a command does.
type gauge struct{ n int64 }

// atomicGauges reports whether gauges need atomic additions. They do with the
// race detector, and on 32-bit processors.
const atomicGauges = raceEnabled || unsafe.Sizeof(uintptr(0)) < 8

func (g *gauge) add(n int64) {
	if atomicGauges {
		atomic.AddInt64(&g.n, n)
	} else {
		g.n += n
	}
}

func (g *gauge) set(n int64) { atomic.StoreInt64(&g.n, n) }
func (g *gauge) load() int64 { return atomic.LoadInt64(&g.n) }

// use holds the numbers that every command adds to its slot's account.
type use struct{ reads, writes, bytesIn, bytesOut gauge }

// account holds the number of keys in a slot, the memory they use, and the
// number of keys with an expiry.
type account struct{ keys, bytes, expiring gauge }

// read returns the slot's Account. It needs no lock.
func (t *table) read() Account {
	return Account{
		Keys: t.account.keys.load(), Bytes: t.account.bytes.load(), Expiring: t.account.expiring.load(),
		Use: Use{
			Reads: t.use.reads.load(), Writes: t.use.writes.load(), CPUNanos: t.cpuNanos.load(),
			BytesIn: t.use.bytesIn.load(), BytesOut: t.use.bytesOut.load(),
		},
	}
}

func (t *table) resetUse() {
	for _, g := range []*gauge{&t.use.reads, &t.use.writes, &t.cpuNanos, &t.use.bytesIn, &t.use.bytesOut} {
		g.set(0)
	}
}

// group holds the sums for GroupSlots neighbouring slots. With these sums, a
// total need not read every slot. A group fills a cache line, since several
// processors may write to different groups at the same time.
type group struct {
	keys, expiring atomic.Int64
	_              [cacheLineBytes - 16]byte
}

// addKeys adds n to the number of keys in the slot and in its group.
func (t *table) addKeys(n int64) {
	t.account.keys.add(n)
	t.group.keys.Add(n)
}

// addExpiring adds n to the number of keys with an expiry, in the slot and in
// its group.
func (t *table) addExpiring(n int64) {
	if n != 0 {
		t.account.expiring.add(n)
		t.group.expiring.Add(n)
	}
}

// Charge adds the cost of commands to the slot's account.
func (t *table) Charge(u Use) {
	if u.CPUNanos != 0 {
		t.cpuNanos.add(u.CPUNanos)
	}
	t.use.reads.add(u.Reads)
	t.use.writes.add(u.Writes)
	t.use.bytesIn.add(u.BytesIn)
	t.use.bytesOut.add(u.BytesOut)
}
