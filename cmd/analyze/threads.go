package main

import (
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/keys/threadload"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
)

// threadFlags ask what the threads of a Dragonfly would get.
type threadFlags struct {
	threads int
	shardBy string
}

// maxSupposedThreads limits the threads of all supposed nodes, since every reader has sums for each.
const maxSupposedThreads = 1 << 15

func (t *threadFlags) add(flags *pflag.FlagSet) {
	flags.IntVar(&t.threads, "dragonfly-threads", 0, "show what each thread would get on a Dragonfly with this many; "+
		"with --nodes or a cluster's topology, on each node")
	flags.StringVar(&t.shardBy, "dragonfly-shard-by", "", "what decides a key's thread there: key, tag (cluster mode or lock_on_hashtags) or slot "+
		"(default: as on a scanned Dragonfly, else key on one node, tag on several)")
	cli.SetChoices(flags, "dragonfly-shard-by", "key", "tag", "slot")
}

func (t *threadFlags) validate(f *faults) {
	if t.threads != 0 {
		f.checkRange("--dragonfly-threads", t.threads, 2, keythread.Max)
	}
	switch {
	case t.shardBy == "":
	case !slices.Contains(keythread.Rules, keythread.Rule(t.shardBy)):
		f.addf("--dragonfly-shard-by %q: want key, tag or slot", t.shardBy)
	case t.threads == 0:
		f.addf("--dragonfly-shard-by needs --dragonfly-threads")
	}
}

// words returns the flags as they were given, for a suggested command.
func (t *threadFlags) words() (words []string) {
	if t.threads > 0 {
		words = append(words, "--dragonfly-threads", strconv.Itoa(t.threads))
	}
	if t.shardBy != "" {
		words = append(words, "--dragonfly-shard-by", t.shardBy)
	}
	return words
}

// counter returns a counter for the supposed servers, or else for those of the inputs.
func (t *threadFlags) counter(inputs []string, owners *slot.Topology) (*threadload.Counter, error) {
	if t.threads == 0 {
		return threadsOf(inputs), nil
	}
	if len(owners.Nodes)*t.threads > maxSupposedThreads {
		return nil, app.Usagef("--dragonfly-threads %d on %d nodes: want at most %d threads in all", t.threads, len(owners.Nodes), maxSupposedThreads)
	}
	rules := keythread.Rules
	if t.shardBy != "" {
		rules = []keythread.Rule{keythread.Rule(t.shardBy)}
	} else if len(owners.Nodes) > 1 {
		rules = []keythread.Rule{keythread.ByTag, keythread.BySlot}
	}
	c := new(threadload.Counter)
	for i := range owners.Serving() {
		c.Add(strconv.Itoa(i), threadload.Supposed, owners.Owned(i), keythread.Among(t.threads, t.threads, rules...))
	}
	c.Fix()
	return c, nil
}

// threadsOf returns a counter for the Dragonfly servers among the inputs. The files of a
// recording do not tell their threads, but its manifest does.
func threadsOf(inputs []string) *threadload.Counter {
	c := new(threadload.Counter)
	for _, name := range inputs {
		r, err := recording.Open(name)
		if err != nil {
			return new(threadload.Counter) // another kind of input
		}
		for _, n := range r.Nodes {
			if n.Threads != nil {
				slots, _ := slot.ParseRanges(n.Slots, slot.DefaultCount) // the report says what no thread has got
				c.Add(n.Addr, threadload.Running, slots, *n.Threads)
			}
		}
	}
	c.Fix()
	return c
}
