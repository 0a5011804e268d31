package diff

import (
	"math"
	"slices"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

// The sizes of a dump and of a server are compared with a tolerance, which hides a slow growth.
// This file finds that growth in used_memory.

// usedChange is the change of used_memory between a dump and a server.
type usedChange struct {
	growth float64 // without that of the tables that lead to the keys, or that track their readers
	// The keys have grown by between low and high, since other memory changes too.
	low, high     float64
	noiseBytes    float64 // the part of growth that may come from reading the server
	trackingBytes float64 // the part that may come from tracking tables, if those have surely grown
}

// distance returns by how much a growth of the keys is outside of what used_memory allows.
func (c usedChange) distance(growth float64) float64 { return max(c.low-growth, growth-c.high, 0) }

// By this much, used_memory may change otherwise than the sizes of the keys.
const (
	readerBytes = 400e3 // for each server: the reader's buffers, and 25 kB of statistics for each new command
	driftBytes  = 64e3  // for each server
	driftShare  = 0.01  // of all keys
	growthShare = 0.1   // of the growth
)

// comparesUsedMemory reports whether both keysets tell the used_memory of as many servers of one version.
func (r *Report) comparesUsedMemory(a, b *keyset.Summary) bool {
	servers := len(r.New.Usages)
	return servers > 0 && servers == len(r.Old.Usages) && serverOf(a) == serverOf(b)
}

// usedChangeOf returns the change between two such keysets, one of which is dump.
func (r *Report) usedChangeOf(a, b, dump *keyset.Summary) usedChange {
	servers := float64(len(r.New.Usages))
	before, after := sumOf(r.Old.Usages), sumOf(r.New.Usages)
	tables := (float64(b.Keys) - float64(a.Keys)) * size.OverheadOf(dump, false).KeyBytes
	tracking := r.trackingGainOf(a, b)
	tables += tracking.sureBytes
	c := usedChange{growth: math.Round(after.UsedBytes - before.UsedBytes - tables), noiseBytes: readerBytes * servers}
	if tracking.sureBytes > 0 {
		c.trackingBytes = tracking.furtherBytes
	}
	margin := driftShare*float64(dump.Bytes) + growthShare*math.Abs(c.growth)
	// A dump does not say whether its server had the same buffers and scripts.
	c.low = c.growth - margin - c.noiseBytes - after.BufferBytes - after.ScriptsBytes
	c.high = c.growth + margin + driftBytes*servers + before.BufferBytes + before.ScriptsBytes
	return c
}

// isLeftOutReal reports whether used_memory has gained what the tolerance leaves out of the growth.
func (r *Report) isLeftOutReal(a, b *keyset.Summary) bool {
	if !r.methodsDiffer || r.witness != nil || !r.comparesUsedMemory(a, b) {
		return false
	}
	used := r.usedChangeOf(a, b, a)
	if r.LeftOut <= max(driftShare*float64(a.Bytes), used.noiseBytes) || r.mayBePacking(a, b, used) {
		return false
	}
	// A gain of the same size is no accident. A larger one counts only if new buffers cannot explain it.
	after := sumOf(r.New.Usages)
	surplus := used.growth - r.Growth - r.LeftOut
	margin := methodShare * r.LeftOut
	others := after.BufferBytes + after.ScriptsBytes
	if r.LeftOut-margin <= r.possibleOversize(a, b) { // a tracking table must not confirm that
		others += r.trackingGainOf(a, b).furtherBytes
	}
	return math.Abs(surplus) <= margin || surplus-others >= -margin
}

// possibleOversize returns by how much unchanged keys may seem larger on a server than in its dump.
// Streams and sets do, and strings that had unused room all along.
func (r *Report) possibleOversize(dump, server *keyset.Summary) float64 {
	collections := float64(totalOf(server, rdb.Stream).Bytes + totalOf(server, rdb.Set).Bytes)
	longerStrings := max(r.leftOutOfStrings(nil, dump, server), 0)
	return methodShare*collections + min(longerStrings, r.unexplainedOfDump())
}

// leastGrowthOf returns what used_memory has surely gained between a dump and the scan of a
// server, apart from buffers and drift. It returns 0 for other inputs.
func (r *Report) leastGrowthOf(a, b *keyset.Summary) float64 {
	if !a.HasModelledMemory() || r.New.method != byServer || !r.comparesUsedMemory(a, b) {
		return 0
	}
	used := r.usedChangeOf(a, b, a)
	if !r.confirmed && r.mayBePacking(a, b, used) {
		return 0
	}
	return max(used.low, 0)
}

// packingShare is by how much the sizes of unchanged collections may exceed those in a dump. On
// Valkey 9.1, sets and sorted sets did by up to 1.7 %.
const packingShare = 0.025

// mayBePacking reports whether a gain of used_memory may only mean that the dump is of a replica, which
// packs collections more tightly. For that, they must have kept their numbers of elements and their sizes.
func (r *Report) mayBePacking(a, b *keyset.Summary, used usedChange) bool {
	collections := float64(a.Bytes) - float64(totalOf(a, rdb.String).Bytes)
	sameLengths := growthByCounts(a, b) <= driftShare*collections
	if b.Uncounted > 0 { // before Redis 7.2, a scan reads no lengths
		sameLengths = sameLengths || (mayBeOfReplica(a) && r.fitsSizesOfDump(a, b, used))
	}
	return sameLengths && r.LeftOut <= packingShare*collections && used.low-r.Growth <= methodShare*collections
}

// mayBeOfReplica reports whether a dump's server took part in replication. A dump does not tell its role.
func mayBeOfReplica(dump *keyset.Summary) bool {
	return slices.ContainsFunc(dump.Inputs, func(in keyset.Note) bool { return backupfiles.ReplicationID(&in.Dump) != "" })
}

// fitsSizesOfDump reports whether the server's data takes no more memory than the dump's keys and the
// known growth. The sizes of these keys are those on a primary, whichever server wrote the dump.
func (r *Report) fitsSizesOfDump(dump, server *keyset.Summary, used usedChange) bool {
	tables := float64(server.Keys) * size.OverheadOf(dump, false).KeyBytes
	surplus := sumOf(r.New.Usages).DataBytes - tables - float64(dump.Bytes) - r.Growth
	return surplus <= driftShare*float64(dump.Bytes)+used.noiseBytes
}

// missedGrowth returns the part of leastGrowth that the report has neither in the keys nor outside them.
func (r *Report) missedGrowth() float64 {
	found := max(r.realGrowth(), 0)
	if r.Outside != nil {
		found += r.Outside.Lasting
	}
	return max(r.leastGrowth-found, 0)
}
