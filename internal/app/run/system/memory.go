package system

import (
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/redis/tuning"
	"slotbench/internal/text/human"
)

// This file has one rule: the maxmemory of all servers, replicas included, adds up to TotalMemoryBytes.

// minServerBytes is about what an empty Redis uses. With less, it could not store a single key.
const minServerBytes = 1e6

// shareOfMemory returns the maxmemory that follows from TotalMemoryBytes for each server, or 0.
func (o *Options) shareOfMemory() int64 {
	servers, _ := o.Threads()
	return o.TotalMemoryBytes / int64(servers)
}

// memoryArgs returns the option, as --server-arg takes it, that gives a server its share.
func (o *Options) memoryArgs() []string {
	if o.TotalMemoryBytes == 0 {
		return nil
	}
	return []string{tuning.MaxMemory + " " + strconv.FormatInt(o.shareOfMemory(), 10)}
}

// checkMemory returns an error if the servers cannot get their shares.
func (o *Options) checkMemory() error {
	if o.TotalMemoryBytes == 0 {
		return nil
	}
	servers, threads := o.Threads()
	total, ofThread := human.Bytes(o.TotalMemoryBytes), o.Product().ThreadBytes
	switch {
	case o.Attached():
		return app.Usagef("--total-memory limits local servers, but the system %s is an existing server", o.Redacted())
	case slices.ContainsFunc(o.ServerArgs, isMaxMemory):
		return app.Usagef("--total-memory and --server-arg maxmemory both set the limit, for all nodes and for each: leave one of them out")
	case o.shareOfMemory() < int64(threads)*ofThread:
		return app.Usagef("--total-memory %s: %s does not start with less than %dMiB for each thread; for %s, give at least %dMiB",
			total, o.Target, ofThread>>20, human.Counted(servers*threads, "thread"), int64(servers*threads)*ofThread>>20)
	case o.shareOfMemory() < minServerBytes:
		return app.Usagef("--total-memory %s leaves %s for each of %s, which is less than an empty one uses: give more, with a unit as in 4GB",
			total, human.Bytes(o.shareOfMemory()), human.Counted(servers, "server"))
	}
	return nil
}

func isMaxMemory(option string) bool { return strings.EqualFold(OptionName(option), tuning.MaxMemory) }
