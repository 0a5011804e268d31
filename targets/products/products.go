// Package products is the table of the servers that loadgen can launch. Checks of
// flags, help, completion and the experiments read it, so a new product needs only
// its own package and a row here.
//
// # Adding a product
//
// It need not be a clone of Redis. A server that loadgen does not launch needs only step 3.
//
//  1. A package below targets has a function Launch that returns a targets.Cluster. Embed
//     launch.Servers, call its Begin, start each server with StartServer, and form the cluster in the
//     product's own way. Then write Start, Failover, AddNode and RemoveNode, which may return
//     targets.ErrUnsupported. Override Describe to say what the product cannot do, and why, and any
//     method of launch.Shared whose commands it lacks. targets/optional.go lists further abilities.
//  2. A row here calls Launch, which makes it --target local:NAME. If a running cluster of the
//     product needs its own target too, the row has Name and Over.
//  3. A row in internal/redis/product recognises its servers by INFO, names them in reports, and
//     says how they differ from Redis.
//
// Then run scripts/docs-reference.
package products

import (
	"context"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/targets"
	"slotbench/targets/dragonfly"
	"slotbench/targets/nodes"
)

// The targets that other code names. Reference is the default.
const (
	Reference = "reference"
	Redis     = "local:redis"
	Valkey    = "local:valkey"
	Dragonfly = "local:dragonfly"
)

// Product describes a server that loadgen can launch. Only Target and Launch are
// required.
type Product struct {
	Target string // the value of --target that launches it
	Launch func(context.Context, Options) (targets.Cluster, error)

	BuiltIn  bool // its server is a part of loadgen, so there is no --binary
	Replicas bool // it can be launched with --replicas
	Controls bool // --control chooses how its nodes agree
	Emulates bool // --emulated launches one node that behaves like a cluster
	OwnArgs  bool // its options are not those of redis-server, and have the form --name=value
	// Gossips means that its nodes use Redis Cluster's bus and take its options,
	// which the experiments gossip and operate need.
	Gossips bool
	Program string // the name by which an operator starts the server
	// Threads returns the options that give a node so many threads for requests; nil: it has one.
	// Threaded means that one node is meant to use a whole machine.
	Threads  func(n int) []string
	Threaded bool
	// ThreadBytes is the maxmemory that each of those threads needs, or the server does not start.
	ThreadBytes int64

	// Over, if not nil, returns the target for a running cluster whose INFO names
	// the product Name. Clusters of all other products are treated like Redis.
	Name string
	Over func(ctx context.Context, n *nodes.Nodes, adminOffset int) (targets.Cluster, error)
}

// All is the table of products, in the order in which help and errors name them.
var All = []Product{
	{Target: Reference, Launch: launchReference, BuiltIn: true, Replicas: true, Controls: true, Gossips: true, Program: "server", Threads: eventLoops},
	{Target: Redis, Launch: likeRedis("redis"), Replicas: true, Gossips: true, Program: "redis-server", Threads: ioThreads},
	{Target: Valkey, Launch: likeRedis("valkey"), Replicas: true, Gossips: true, Program: "valkey-server", Threads: ioThreads},
	{Target: Dragonfly, Launch: launchDragonfly, Emulates: true, OwnArgs: true, Program: "dragonfly", Name: "dragonfly", Over: dragonfly.Over,
		Threads: proactorThreads, Threaded: true, ThreadBytes: dragonfly.ThreadBytes},
}

// Find returns the product that a target launches. If there is none, as for a
// URL, it returns the zero Product.
func Find(target string) Product {
	if p := lists.Find(All, func(p *Product) bool { return p.Target == target }); p != nil {
		return *p
	}
	return Product{}
}

// Named returns the product that has its own Over for servers of that name, or nil.
func Named(name string) *Product {
	return lists.Find(All, func(p *Product) bool { return p.Over != nil && p.Name == name })
}

// Known reports whether p is a row of the table.
func (p Product) Known() bool { return p.Launch != nil }

// Installed reports whether the product's server is a program on this machine,
// which --binary may name.
func (p Product) Installed() bool { return p.Known() && !p.BuiltIn }

// The server options whose spelling does not tell their product. Otherwise, Dragonfly's have
// underscores, and those of redis-server have none.
var (
	commonOptions    = []string{"maxmemory", "maxclients", "hz", "timeout", "dbfilename"}
	dragonflyOptions = []string{"dbnum", "flagfile", "luagc", "v", "vmodule"}
)

// Takes reports whether the product's server may have an option of that name.
func (p Product) Takes(option string) bool {
	option = strings.ToLower(option)
	own := strings.Contains(option, "_") || slices.Contains(dragonflyOptions, option)
	return p.Known() && (p.OwnArgs == own || slices.Contains(commonOptions, option))
}

// Targets returns the targets of the products that have a property.
func Targets(has func(Product) bool) (names []string) {
	for _, p := range All {
		if has(p) {
			names = append(names, p.Target)
		}
	}
	return names
}
