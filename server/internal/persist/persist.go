// Package persist stores a node's data on disk and loads them again. It
// supports snapshots in Redis's RDB format, and an append-only file with every
// change. It contains no code for clients and commands; callers pass functions
// that run the commands.
//
// A snapshot shows the data of one moment, although clients continue to change
// data while it is written. Before a command changes a slot that was not
// written yet, the slot's old content is encoded and queued. See Snapshotter.
//
// The append-only file consists of a base, which is a snapshot, and of the
// later commands, which are read from the journal. From time to time, a new
// base replaces the older files, so that the file does not grow without bound.
// See AOF and rewriteNow.
//
//	snapshot.go  writes the data of one moment while commands continue
//	queue.go     holds slots that were encoded before they changed, until they are written
//	load.go      loads a file's keys into a store
//	ancestry.go  stores the data's position in their replication history, in both kinds of file
//
//	aof.go           the append-only file: on, off, and its state for INFO
//	aofwriter.go     writes the journal to disk, with one sync for all waiting callers
//	aofincrement.go  the file that receives commands, and the switch to the next one
//	aofrewrite.go    replaces older files with a new base
//	aofload.go       loads the files of a manifest, and cuts off an incomplete tail
package persist
