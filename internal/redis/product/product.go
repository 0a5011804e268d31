// Package product is the table of the server products that slotbench knows, and of
// how each differs from Redis. Code that must treat a product differently asks for a
// trait of its row, and never compares names. A server without a row is treated like
// Redis wherever that is safe.
//
// A managed service has a row too. It runs one of the products, so a server can match two
// rows: [Identify] finds its product, and [ServiceOf] its service.
//
// The table describes running servers, whoever started them. How loadgen launches a
// product is in targets/products.
//
// # Adding a managed service
//
// Add a row with Service, an imitation in internal/redis/imitation/services.go, a row in
// scripts/test.d/services/services_test.go, and its lines in docs/reference/managed-services.md. A
// value that the service makes up in INFO is dropped in internal/redis/serverinfo/standins.go, so
// that every reader finds it unknown. No code outside this table looks for a version field.
package product

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"
)

// The names that other code needs.
const (
	Redis     = "redis"
	Reference = "slotbench" // the reference server
)

// These labels stand for Reference and its version in some fields of JSON and CSV.
const (
	ReferenceLabel           = "the reference cluster"
	StandaloneReferenceLabel = "the reference server" // in trends, outside cluster mode
)

// Product is a row of the table. Only Name is required: the zero value of every trait
// is the cautious choice for an unknown server.
type Product struct {
	// Name is stored in records. A server is this product if its INFO has the field
	// NAME_version, or this server_name.
	Name  string
	Title string // the name for people; "" means Name
	// Probe is a command that only this product accepts, and that changes nothing. It
	// identifies a server whose INFO is forbidden, or names no version.
	Probe []any
	// Shows, if not nil, reports whether an INFO is that of this product, although it has
	// no field NAME_version.
	Shows func(info map[string]string) bool

	// What sets a managed service apart.

	Service bool     // the row describes a service
	Hosts   []string // patterns of its host names, as for path.Match
	// Lacks lists commands that no user may send, as far as code must know that before it
	// tries them.
	Lacks         []string
	HidesReplicas bool // it has replicas, but what it reports of them is made up or missing
	HasQuota      bool // a plan may limit the number of requests, and then refuses all further ones

	// What its INFO means.

	CountsLookupsLikeRedis bool // keyspace_hits and keyspace_misses count the same lookups as in Redis
	CountsKeysOnDemand     bool // INFO and DBSIZE give the result of the last count, which may never have been made
	ListsEmptyDatabases    bool // a line with keys=0 is true; Redis writes no such line
	UnpaddedMicroseconds   bool // CPU times lack leading zeros after the point: 1.3393 means 1.003393 s
	LagInEntries           bool // it has no replication offsets, but reports how many changes each replica lacks
	// MainThread means that one thread runs all commands, so that their times and its CPU time
	// are parts of the elapsed time. Other servers may report a "main thread" all the same.
	MainThread bool
	// PollsBefore is the first major version whose I/O threads do not busy-wait for work.
	PollsBefore int
	// CountsThreadedIO means that io_threaded_writes_processed is the part of total_writes_processed
	// that its io-threads took. Other servers may report a constant 0.
	CountsThreadedIO bool

	// How it adapts to its load.

	// FirstThreadAfter is how long a load must last until it starts an I/O thread, and
	// NextThreadAfter until it starts each further one. 0 means at once.
	FirstThreadAfter, NextThreadAfter time.Duration

	// What a diagnosis of its latency must know.

	// ScalesTimes means that the times in its slow log and commandstats may be a multiple of the
	// true ones, depending on its build and processor.
	ScalesTimes   bool
	StaleTime     bool // in a pipeline, TIME gives the millisecond at which the pipeline began
	TimesWaiting  bool // the time of a blocking command in commandstats includes its waiting
	TimesScripts  bool // only SCRIPT LATENCY has a script's whole time; elsewhere it counts from its last redis.call
	NoSubcommands bool // its ACL rules and commandstats have CLIENT, but no CLIENT|PAUSE
	OwnSettings   bool // it has no latency monitor, append-only file, lazyfree or maxmemory-policy, and never forks

	// How it keeps keys.

	OnDisk    bool // it has no maxmemory, and evicts nothing; MEMORY USAGE is a guess at the space on disk
	CacheMode bool // it has cache_mode in place of maxmemory-policy, and then evicts below maxmemory
	// KeysByThread means that each key belongs to one of the thread_count threads of its INFO;
	// see package keythread.
	KeysByThread bool
	// Unmodelled means that it stores and evicts keys in its own way, so that the models of
	// Redis's memory and eviction do not predict it.
	Unmodelled bool
	// MaxTTL is the longest time to live. The server shortens a longer one without an
	// error. 0 means no limit.
	MaxTTL time.Duration
	// KeyOverheadBytes is a key's entry in its table, which MEMORY USAGE leaves out and its statistics
	// of slots include. Both leave out FreeTableBytes, a key's mean share of the table's free room.
	KeyOverheadBytes, FreeTableBytes uint64
	// MiscountsStreams says that MEMORY USAGE of an Unmodelled product counts the radix trees of streams,
	// including those of their pending entries, as Redis 7 does.
	MiscountsStreams bool
	// ResetsStreamsBefore is the first release in which a stream keeps its entries-added when it is
	// saved and loaded, whatever the settings, as major and minor version; nil: all do.
	ResetsStreamsBefore []int
	// CountsWaitsBefore is the first release that counts a blocking command only when its wait ends, as
	// major and minor version. Earlier ones count it when it blocks. nil: none is known to do that.
	CountsWaitsBefore []int

	// How it fails over; see ElectionBackoff.

	ElectionTimeouts int // node timeouts between two elections of a replica; 0: as in Redis
	// ElectsOnOrderSince is the first release in which CLUSTER FAILOVER begins an election at any
	// time, as major and minor version; nil: none.
	ElectsOnOrderSince []int

	// How its slots move.

	ServesDuringMigrate bool // it answers other clients while MIGRATE runs
	HoldsSetSlot        bool // it answers CLUSTER SETSLOT only when its replicas have confirmed it
	TakesImports        bool // it takes a slot that it imports when a message of the source lacks that slot
	// OwnMigration is the only command that moves its slots, if slotbench does not send it. It copies
	// whole slots, and the slot map shows only their handover.
	OwnMigration string
	// AtomicSince is the first release that migrates slots atomically, as major and minor
	// version; nil: unknown. A running server is asked instead.
	AtomicSince []int
	// DflyCluster means that its nodes do not gossip, but get their configuration with
	// DFLYCLUSTER CONFIG. CLUSTER NODES does not show a migration, both nodes keep the
	// keys until a new configuration ends it, and replicas take over unannounced.
	DflyCluster bool
}

// MigrationStream is the command in which a Dragonfly node receives slots. Its time is that for
// which the stream was open, however idle.
const MigrationStream = "DFLYMIGRATE"

// All is the table. The first row that matches an INFO counts. Redis matches only if no
// other row does, since nearly every product reports a redis_version.
var All = []Product{
	{Name: Reference, CountsLookupsLikeRedis: true, ServesDuringMigrate: true, ElectionTimeouts: 2, CountsWaitsBefore: []int{math.MaxInt}},
	{
		Name: "valkey", Title: "Valkey", CountsLookupsLikeRedis: true, PollsBefore: math.MaxInt, MainThread: true,
		HoldsSetSlot: true, TakesImports: true, AtomicSince: []int{9, 0}, CountsThreadedIO: true, ElectsOnOrderSince: []int{8, 1},
		FirstThreadAfter: time.Second, NextThreadAfter: 160 * time.Millisecond, // since 9.1
	},
	{
		Name: "dragonfly", Title: "Dragonfly", Probe: []any{"DFLYCLUSTER", "SLOT-MIGRATION-STATUS"},
		ListsEmptyDatabases: true, UnpaddedMicroseconds: true, LagInEntries: true,
		CacheMode: true, Unmodelled: true, MaxTTL: (1<<28 - 1) * time.Second, KeysByThread: true,
		KeyOverheadBytes: 36, FreeTableBytes: 14, // together 42 to 71 bytes for 30,000 to 112,000 keys, with or without TTLs
		ScalesTimes: true, StaleTime: true, TimesWaiting: true, TimesScripts: true, NoSubcommands: true, OwnSettings: true,
		DflyCluster: true, ResetsStreamsBefore: []int{1, 31}, MiscountsStreams: true,
	},
	{Name: "kvrocks", Title: "Kvrocks", CountsKeysOnDemand: true, OnDisk: true, OwnMigration: "CLUSTERX MIGRATE"},
	{Name: "garnet", Title: "Garnet", Lacks: []string{"PSYNC"}},
	{Name: "keydb", Title: "KeyDB", Shows: has("mvcc_depth"), CountsLookupsLikeRedis: true},
	{
		Name: Redis, Title: "Redis", CountsLookupsLikeRedis: true, AtomicSince: []int{8, 4}, PollsBefore: 8, MainThread: true,
		CountsThreadedIO: true, CountsWaitsBefore: []int{7, 2},
	},

	{
		Name: "elasticache-serverless", Title: "ElastiCache Serverless", Service: true,
		Hosts: []string{"*.serverless.*.cache.amazonaws.com"},
		Shows: func(info map[string]string) bool { return onElastiCache(info) && info["run_id"] == "" },
		Lacks: administration, HidesReplicas: true,
	},
	{
		Name: "elasticache", Title: "ElastiCache", Service: true, Hosts: []string{"*.cache.amazonaws.com"}, Shows: onElastiCache,
		Lacks: administration,
	},
	{
		Name: "redis-enterprise", Title: "Redis Cloud or Enterprise", Service: true, Shows: has("rlec_version"),
		Hosts: []string{"*.redislabs.com", "*.redis-cloud.com", "*.rlrcp.com"},
		Lacks: administration, HidesReplicas: true,
	},
	{
		Name: "azure-enterprise", Title: "Azure Managed Redis", Service: true,
		Hosts: []string{"*.redisenterprise.cache.azure.net", "*.redis.azure.net"},
		Lacks: administration, HidesReplicas: true,
	},
	{Name: "azure", Title: "Azure Cache for Redis", Service: true, Hosts: []string{"*.redis.cache.windows.net"}},
	{
		Name: "upstash", Title: "Upstash", Service: true, Hosts: []string{"*.upstash.io"},
		Lacks: administration, HidesReplicas: true, HasQuota: true,
	},
}

// administration lists the commands that a provider keeps for itself.
var administration = []string{"PSYNC", "CLUSTER SETSLOT", "CLUSTER FAILOVER"}

func onElastiCache(info map[string]string) bool { return info["os"] == "Amazon ElastiCache" }

// has returns a test for a field of INFO.
func has(field string) func(map[string]string) bool {
	return func(info map[string]string) bool { return info[field] != "" }
}

// Named returns the row of a product. For an unknown name, it returns a row without
// traits.
func Named(name string) Product {
	if i := slices.IndexFunc(All, func(p Product) bool { return p.Name == name }); i >= 0 {
		return All[i]
	}
	return Product{Name: name}
}

// Identify returns the product and the version of a server, given the fields of its
// INFO. It prefers a product's own version to that of the Redis which it imitates.
func Identify(info map[string]string) (p Product, version string) {
	for _, p := range All {
		if version, reported := info[p.Name+"_version"]; reported && p.Name != Redis && !p.Service {
			return p, version
		}
		if !p.Service && p.Shows != nil && p.Shows(info) {
			return p, info["redis_version"]
		}
	}
	return Named(cmp.Or(info["server_name"], Redis)), info["redis_version"]
}

// ServiceOf returns the managed service that runs a server, given the fields of its INFO and
// the host at which it is reached. If it recognises none, the row has no name and no traits.
func ServiceOf(info map[string]string, host string) Product {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	names := func(pattern string) bool {
		matches, _ := path.Match(pattern, host) // the patterns are well-formed
		return matches
	}
	for _, p := range All {
		shown := info[p.Name+"_version"] != "" || (p.Shows != nil && p.Shows(info))
		if p.Service && (shown || slices.ContainsFunc(p.Hosts, names)) {
			return p
		}
	}
	return Product{}
}

// Refuses reports whether the row lists a command, such as "CLUSTER SETSLOT", as lacking.
func (p Product) Refuses(command string) bool { return slices.Contains(p.Lacks, command) }

// CacheOption returns the option with which a full server evicts any key, as --server-arg takes it.
func (p Product) CacheOption() string {
	if p.CacheMode {
		return "cache_mode=true"
	}
	return "maxmemory-policy allkeys-lru"
}

// MeansNoCommand reports whether an error reply says that the server offers a command to
// nobody. Each product and service has its own words for that.
func MeansNoCommand(reply string) bool {
	reply = strings.ToLower(reply)
	wordings := []string{"unknown command", "unknown subcommand", "unsupported command", "is not supported", "is not available", "is not allowed"}
	return slices.ContainsFunc(wordings, func(words string) bool { return strings.Contains(reply, words) })
}

// String returns the name for people.
func (p Product) String() string { return cmp.Or(p.Title, p.Name) }

// CountsStreamEntries reports whether the entries-added of a stream survive replication and migration
// in some version. One without a number is taken for a recent build.
func (p Product) CountsStreamEntries(version string) bool {
	release := releaseOf(version)
	return release == nil || slices.Compare(release, p.ResetsStreamsBefore) >= 0
}

// CountsCutOffWaits reports whether INFO commandstats is known to include, in some version, a blocking
// command whose client has left during its wait.
func (p Product) CountsCutOffWaits(version string) bool {
	release := releaseOf(version)
	return release != nil && slices.Compare(release, p.CountsWaitsBefore) < 0
}

// releaseOf returns the major and minor number of a version, or nil.
func releaseOf(version string) []int {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil {
		return nil
	}
	return []int{major, minor}
}
