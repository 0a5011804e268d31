package main

import (
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"slotbench/internal/app/analyze/size"
	bytesize "slotbench/internal/base/size"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// nodeFlags holds the flags that describe the memory of a node.
type nodeFlags struct {
	memory, reserve, base, keyOverhead string

	node     *size.Node // nil without --node-memory
	overhead size.Overhead
}

// defaultEmptyServer is about what a node of a cluster uses without keys.
const defaultEmptyServer = "3MB"

// maxReserve is the largest share of a node that may be kept free.
const maxReserve = 0.95

func (n *nodeFlags) add(f *pflag.FlagSet) {
	f.StringVar(&n.memory, "node-memory", "", "`memory` of one node, such as 13GB (powers of 1000) or 16GiB (of 1024)")
	f.StringVar(&n.reserve, "headroom", "30%",
		"`share` of a node's memory to keep free for snapshots, buffers and fragmentation")
	f.StringVar(&n.base, "empty-server", defaultEmptyServer, "`memory` that a node uses without keys, unless the inputs show more")
	f.StringVar(&n.keyOverhead, "key-overhead", "",
		"`bytes` that the server adds to each key for its tables (default: measured on running servers, else from a model)")
}

// validate checks the flags. If sought is set, the memory may be left out, and is then 0.
func (n *nodeFlags) validate(f *faults, flags *pflag.FlagSet, sought bool) {
	given := flags.Changed("node-memory")
	if !given && !sought {
		f.refuseWithout(flags, "node-memory", "headroom", "empty-server", "key-overhead")
		return
	}
	before := len(f.list)
	bytes := func(flag, text string) float64 {
		whole, err := bytesize.Whole(text)
		if err != nil {
			f.addf("%s %q: %w", flag, text, err)
		}
		return float64(whole)
	}
	n.node = &size.Node{
		Reserve:   f.share("--headroom", n.reserve, maxReserve),
		BaseBytes: bytes("--empty-server", n.base),
	}
	if given {
		n.node.MemoryBytes = bytes("--node-memory", n.memory)
	}
	if flags.Changed("key-overhead") {
		n.overhead = size.Overhead{KeyBytes: bytes("--key-overhead", n.keyOverhead), From: size.Given}
	}
	if given && len(f.list) == before && n.node.RoomBytes() <= 0 {
		f.addf("--node-memory %s is %s, which the headroom and the empty server (%s) use up: "+
			"want more, with a unit as in 13GB, or a smaller --empty-server",
			n.memory, size.Exactly(n.node.MemoryBytes), human.Bytes(n.node.BaseBytes))
	}
}

var serverName = regexp.MustCompile(`^(redis|valkey)[- ]?(\d\d?(?:\.\d\d?){0,2})$`)

// server parses the value of --server, and records an error.
func (f *faults) server(text string) (info rdb.Info) {
	name := serverName.FindStringSubmatch(strings.ToLower(text))
	if name == nil {
		f.addf("--server %q: want a product and a version, such as redis-7.2 or valkey-9", text)
		return info
	}
	info.Server = name[2]
	if name[1] == "valkey" {
		info.Product = rdb.Valkey
	}
	return info
}

// share parses the value of a flag that is a share, and records an error.
func (f *faults) share(flag, text string, most float64) float64 {
	share, err := parseShare(text, most)
	if err != nil {
		f.addf("%s %q: want 0%% to %g%%, such as 30%%", flag, text, 100*most)
	}
	return share
}

// refuseWithout records an error for each of some flags that is set. The caller has
// found that the flag which they need is not.
func (f *faults) refuseWithout(flags *pflag.FlagSet, needed string, names ...string) {
	for _, name := range names {
		if flags.Changed(name) {
			f.addf("--%s needs --%s", name, needed)
		}
	}
}
