// Package server connects one node to its clients. It contains the node's
// configuration, the client connections and the event loops. A loop reads
// commands, runs them with package command, and writes the replies. What each
// command does is up to package command.
//
// The loops are in loop.go, turn.go, output.go and park.go. They read and write
// through the interface in engine.go, which has two implementations: one uses
// epoll, the other the standard library. An engine only makes the system calls, and
// one conformance suite tests both. There is none on io_uring: it served no more
// commands per CPU second than epoll, and many containers refuse it.
//
// A loop blocks in raw system calls, and reads everything that is ready before it
// answers. One loop is active until it is saturated; then their number doubles
// (governor.go). The loops share no lock for a request, and that of the append-only
// file once a round.
//
// A large value may leave before the end of its round, straight from the store (direct.go).
//
// A change of keys is in the journal before its command releases the slots. Once a
// round, before it sends replies, each loop passes the new changes on: the append-only
// file writes them, and each loop sends them to the replicas whose connections it owns
// (changes.go). A new replica first gets a snapshot.
//
// # Adding a parameter
//
// Add a row to parameters.go, which --help and CONFIG show, and one to
// docs/reference/reference-server.md if it bounds something.
//
// # What the loops share
//
// TestLoopsShareNoLock in server/node starts 32 loops, sends GET, SET, HSET and a script at
// pipeline 16, and counts the uses of shared locks in 1,000 requests. Plain requests take none,
// even while a key of another slot migrates. The limits below are estimates: the CPU time of a
// request divided by the time for which it holds the lock, with 0.6 µs for a request and 0.1 µs
// for fetching a cache line from another core.
//
//   - The allocators, one for each loop, when keys are added, expire or are evicted: 30 to 100
//     uses of the busiest. They saturate at 35 to 70 cores with 32 loops, and later with more.
//   - The end of the journal, with a replica or an append-only file: an atomic addition for each
//     write. It saturates at 7 cores with only writes, and at 70 with 10 % writes.
//   - The journal's list of blocks, every 64 KiB of changes: 2 uses; 30 cores with only writes.
//   - The append-only file, once in a round unless another loop has written the changes: at most
//     63 uses; 2 cores if each round wrote alone. Waiting loops share one write, so the real limit
//     is what one thread can write to a file.
package server
