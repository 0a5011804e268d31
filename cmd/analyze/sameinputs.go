package main

import (
	"slices"

	"github.com/spf13/pflag"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// refuseRepeated records an error if two inputs are one file, as when patterns overlap.
func (f *faults) refuseRepeated(inputs []string) {
	for i, name := range inputs {
		if keyset.Repeats(name, inputs[:i]) {
			f.addf("%s is given twice, and would count twice: name it once", name)
			return
		}
	}
}

// refuseCopiedLogs returns an error if two logs begin with the same requests at the same
// times. Each request would count twice, and hit the second time. It is for the traces and
// pipes that keyset.CheckLogs cannot compare before they are read.
func refuseCopiedLogs(logs []accesses.Input) error {
	f := &faults{}
	for i, log := range logs {
		same := func(other accesses.Input) bool { return other.Beginning == log.Beginning }
		if at := slices.IndexFunc(logs[:i], same); at >= 0 && log.Beginning != 0 {
			f.addf("%s begins with the same requests as %s, so it is a copy, and would count twice: name one of them", log.Name, logs[at].Name)
		}
	}
	return f.err()
}

// slotUse holds which slots the inputs of analyze cache use. Its logs are not read
// as a keyset, so they have no Summary that could doubt them.
type slotUse struct {
	requests [slot.DefaultCount]uint64
	keys     []uint64 // nil without a keyspace
}

// noting returns a function that calls add, and counts the slots of all early accesses
// and of a sample of the later ones.
func (u *slotUse) noting(add func(*accesses.Access)) func(*accesses.Access) {
	const early, oneIn = 1 << 20, 61
	seen := 0
	return func(a *accesses.Access) {
		if seen++; seen <= early || seen%oneIn == 0 {
			u.requests[slot.Of(a.Key)]++
		}
		add(a)
	}
}

// doubtTraffic adds the doubt that the logs of analyze cache lack a node. The log and
// the keys of one node are complete if that node alone is asked about.
func (p *program) doubtTraffic(o *cacheOptions, cluster bool) {
	if !cluster {
		p.dropNotices(keyset.MissingKeys)
	}
	if (cluster || o.slots.keys != nil) && o.reading.monitor == 0 && len(p.recorded) == 0 {
		missing := keyset.RequestCoverage(o.slots.requests[:], o.slots.keys)
		p.notices.Add(missing...)
		o.report.LacksNodes = len(missing) > 0
	}
}

// keysetFlags are the flags that decide which keys are read, and how their servers are
// reached. None of them has a password, unless it is in a URL.
var keysetFlags = slices.Concat(filterNames, []string{
	"topology", "db", "input", "replication", "monitor", "map", "user", "password-file",
	"tls-ca", "tls-cert", "tls-key", "tls-server-name", "tls-skip-verify",
})

// readingWords returns the flags with which another command reads the same keyset.
func readingWords(flags *pflag.FlagSet) []string { return flagWords(flags, keysetFlags) }

// flagWords returns those of some flags that were given, with their values.
func flagWords(flags *pflag.FlagSet, names []string) (words []string) {
	for _, name := range names {
		flag := flags.Lookup(name)
		if !flag.Changed {
			continue
		}
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if name == "topology" {
			values = lists.Map(values, keyset.Redacted)
		}
		for _, value := range values {
			if flag.NoOptDefVal == "" {
				words = append(words, "--"+name, value)
			} else if value == flag.NoOptDefVal {
				words = append(words, "--"+name)
			}
		}
	}
	return words
}
