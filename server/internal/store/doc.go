// Package store holds a node's keys and values, divided into hash slots. Each
// slot has a lock, a table of keys, and an account of its size and cost. The
// package opens no socket, reads no clock and starts no goroutine except in
// [Sweeper], which deletes the keys of slots that another node has taken over.
//
// [Store] and [Table] are the interfaces. [Arena] implements them.
//
// # Design
//
// The slot is the unit of locking, accounting and migration. Commands on different
// slots share no lock, and a slot can be counted, scanned or dropped without looking
// at any other key.
//
// Millions of small keys would keep Go's garbage collector busy, so an Arena keeps
// them in memory that it maps and manages itself. That memory holds no pointers, only
// 32-bit references:
//
//	slot ─▶ table ─▶ bucket ─▶ entry
//	        lock,    12 tags,  lengths, expiry,
//	        account  12 refs   key, value
//	                 └──── in the slot's shard ────┘
//
// A lookup usually reads one cache line at each step. [Arena.Prefetch] overlaps these
// reads for the commands of a batch, and [FastTable] serves a plain GET or SET from the
// first cache line of the table.
//
// A table grows and shrinks by one bucket at a time (linear hashing, linear.go), so
// no command waits for a rehash. An entry is one allocation (entry.go). Only large
// collections live on Go's heap, as an [Object] whose number the entry holds.
//
// A shard is an address range that serves the slots with the same number modulo the
// number of shards (shard.go). Small objects come from pages of one size class at its
// lower end (slab.go, class.go), and large ones are extents at its upper end
// (extent.go).
//
// # Maintenance
//
// The store does nothing on its own. The caller drives this work, and the first three
// take it in steps of bounded size:
//
//   - [Store.Expire] deletes expired keys that nobody reads (expire.go).
//   - An [Evictor] deletes the keys that a maxmemory policy selects, by sampling.
//   - [Store.Tidy] frees the tables that Clear has detached, empties sparse pages by
//     moving their objects (reclaim.go), and returns memory to the system.
//   - [Store.Provide] takes page faults ahead of time, so that commands do not.
//
// # Invariants
//
//  1. A slot's buckets, entries and Objects are read, written and freed only under
//     the slot's lock. The exception is Prefetch, which uses buckets and entries only as
//     addresses to load. It cannot fault, since a shard never moves or unmaps its range.
//  2. Keys and values that a Table returns point into the shard. They are valid until
//     the next change of the table or Unlock: Tidy may then move them.
//  3. A goroutine locks slots in ascending order. A shard's mutex guards only its
//     allocator, and its holder waits for no slot.
//  4. Time stands still while a slot is locked: the caller passes it to Lock. So no
//     key expires in the middle of a command, a transaction or a script.
//  5. An account has one writer, the holder of the slot's lock. Others read it
//     without a lock, and may see the numbers of different moments.
//  6. table.nextExpiry is never later than the earliest expiry in the slot, and a bucket
//     with an expiring key has the flag moreExpires. Both may be too cautious.
//  7. A key that expires or is shed reaches the OnShed callback before its slot is
//     unlocked, unless the caller takes it with TakeShed. Replicas therefore see the
//     deletion in order with the slot's other changes. With Retain, as on a replica, and
//     in the slots of other nodes ([Custody]), expired keys are hidden but not deleted.
//  8. A command that needs memory first asks [Store.Full], which keeps a reserve in each
//     shard. Allocations that must not fail come out of that reserve.
//  9. A scan visits every key that exists during all of it, however the table is
//     resized meanwhile (scan.go).
//
// model_test.go compares random operations with a model, and check_test.go verifies
// that tables, accounts and the allocator's records agree, and that each object has one
// owner.
package store
