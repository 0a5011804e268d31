package server

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/server/internal/command"
)

// logLevels holds the values of loglevel.
var logLevels = []string{"debug", "verbose", "notice", "warning"}

// parameters holds all parameters, sorted by name.
var parameters = withOldNames(slices.Concat(replicaParameters, clusterParameters, []parameter{
	flag("aof-load-truncated", true, func(c *Config) *bool { return &c.AppendOnly.LoadTruncated },
		"cut off an unfinished command at the end of the append-only file; no: refuse to start"),
	fixed("aof-rewrite-incremental-fsync", true, "yes", "a rewrite always syncs as it goes", "yes: a rewrite syncs as it goes"),
	flag("aof-timestamp-enabled", true, func(c *Config) *bool { return &c.AppendOnly.Timestamps }, "note the time in the append-only file"),
	flag("aof-use-rdb-preamble", true, func(c *Config) *bool { return &c.AppendOnly.RDBPreamble }, "a rewrite stores an RDB file; no: commands"),
	checkedText("appenddirname", false, func(c *Config) *string { return &c.AppendOnly.Folder }, checkFileName("appenddirname"),
		"folder of the append-only file, within dir"),
	checkedText("appendfilename", false, func(c *Config) *string { return &c.AppendOnly.Filename }, checkFileName("appendfilename"),
		"prefix of the names of the append-only file's parts"),
	word("appendfsync", true, func(c *Config) *string { return &c.AppendOnly.Fsync }, fsyncPolicies,
		"when the append-only file is synced: everysec, always (before clients hear of their changes) or no"),
	flag("appendonly", true, func(c *Config) *bool { return &c.AppendOnly.On }, "store every change in the append-only file"),
	number("auto-aof-rewrite-percentage", true, func(c *Config) *int { return &c.AppendOnly.RewritePercent },
		"growth in percent after which the append-only file is rewritten; 0: never").between(0, math.MaxInt32),
	size("auto-aof-rewrite-min-size", true, func(c *Config) *int64 { return &c.AppendOnly.RewriteBytes },
		"minimum size in bytes for an automatic rewrite of the append-only file"),
	custom("bind", true, getBind, setBind, "addresses to listen on, separated by spaces; - before an address that may be missing"),
	number("busy-reply-threshold", true, func(c *Config) *int { return &c.BusyMillis }, "milliseconds that a script runs before its slots answer BUSY; 0: never"),
	custom("client-output-buffer-limit", true, getOutput, setOutput, "CLASS HARD SOFT SECONDS for normal, replica and pubsub clients: limits of their unread replies, in bytes"),
	size("client-query-buffer-limit", true, func(c *Config) *int64 { return &c.QueryLimitBytes },
		"bytes of a client's unprocessed commands").between(minQueryLimitBytes, maxQueryLimitBytes),
	text("cluster-announce-ip", true, func(c *Config) *string { return &c.AnnounceIP }, "address that clients are given for this node"),
	fixed("cluster-databases", false, "1", "there is only database 0", "1, which valkey-cli 9 asks for before it moves keys"),
	flag("cluster-enabled", false, func(c *Config) *bool { return &c.ClusterEnabled }, "run as a cluster node"),
	fixed("daemonize", false, "no", "the process stays in the foreground: have a supervisor start it", "no: the process stays in the foreground"),
	fixed("databases", false, "1", "there is only database 0", "1: there is only database 0"),
	checkedText("dbfilename", false, func(c *Config) *string { return &c.Saving.Filename }, checkDBFilename, "name of the snapshot file, within dir"),
	checkedText("dir", false, func(c *Config) *string { return &c.Dir }, checkDir, "working directory"),
	word("enable-debug-command", false, func(c *Config) *string { return &c.Debug }, []string{"yes", "local", "no"},
		"who may use DEBUG: yes, local (clients of this machine) or no"),
	number("hash-max-listpack-entries", true, func(c *Config) *int { return &c.Limits.HashEntries },
		"most fields of a hash that is stored as a listpack").between(0, math.MaxInt64),
	size("hash-max-listpack-value", true, func(c *Config) *int { return &c.Limits.HashValueBytes },
		"longest field or value, in bytes, of such a hash").between(0, math.MaxInt64),
	size("hll-sparse-max-bytes", true, func(c *Config) *int { return &c.Limits.SparseSketchBytes },
		"longest HyperLogLog, in bytes, that is stored in the sparse form").between(0, math.MaxInt64),
	number("key-load-delay", true, func(c *Config) *int { return &c.Saving.LoadPauseMicros },
		"microseconds that loading a snapshot waits after each key, for tests"),
	flag("latency-tracking", true, func(c *Config) *bool { return &c.LatencyTracking }, "show in LATENCY HISTOGRAM and INFO latencystats how long calls took"),
	number("latency-monitor-threshold", true, func(c *Config) *int { return &c.LatencyMillis },
		"LATENCY records commands that take at least this many milliseconds; 0: never").between(0, math.MaxInt64),
	number("list-compress-depth", true, func(c *Config) *int { return &c.CompressDepth }, "has no effect: lists are not compressed").between(0, math.MaxInt32),
	number("list-max-listpack-size", true, func(c *Config) *int { return &c.Limits.ListSize },
		"elements in a node of a list; -1 to -5: nodes of 4 to 64 KiB").between(minListSize, math.MaxInt32),
	custom("object-encoding-names", true, getEncodingNames, setEncodingNames, "names that OBJECT ENCODING reports: those of Redis 7.0, or of 7.2 and later"),
	number("set-max-intset-entries", true, func(c *Config) *int { return &c.Limits.SetIntsetEntries },
		"most members of a set that is stored as an intset").between(0, math.MaxInt64),
	number("set-max-listpack-entries", true, func(c *Config) *int { return &c.Limits.SetEntries },
		"most members of a set that is stored as a listpack").between(0, math.MaxInt64),
	size("set-max-listpack-value", true, func(c *Config) *int { return &c.Limits.SetValueBytes },
		"longest member, in bytes, of such a set").between(0, math.MaxInt64),
	number("stream-node-max-entries", true, func(c *Config) *int { return &c.Limits.StreamNodeEntries },
		"most entries in a node of a stream; 0: no limit").between(0, math.MaxInt64),
	size("stream-node-max-bytes", true, func(c *Config) *int { return &c.Limits.StreamNodeBytes },
		"most bytes in a node of a stream; 0: no limit").between(0, math.MaxInt64),
	number("zset-max-listpack-entries", true, func(c *Config) *int { return &c.Limits.SortedSetEntries },
		"most members of a sorted set that is stored as a listpack").between(0, math.MaxInt64),
	size("zset-max-listpack-value", true, func(c *Config) *int { return &c.Limits.SortedSetValueBytes },
		"longest member, in bytes, of such a sorted set").between(0, math.MaxInt64),
	number("hz", true, func(c *Config) *int { return &c.Hz }, "how often per second the server looks for expired keys").between(1, maxHz),
	text(engineParameter, false, func(c *Config) *string { return &c.Engine }, "how connections are read and written: "+strings.Join(engineNames, ", ")),
	number("io-threads", false, func(c *Config) *int { return &c.Loops },
		"maximum number of event loops; more than one start only when needed").between(1, maxLoops),
	flag("io-threads-always-active", false, func(c *Config) *bool { return &c.AllLoops },
		"use all event loops from the start; for a server with CPUs of its own"),
	text("logfile", false, func(c *Config) *string { return &c.LogFile }, "file for the log; empty: standard error"),
	text("loglevel", true, func(c *Config) *string { return &c.LogLevel }, "debug, verbose, notice or warning"),
	number("maxclients", true, func(c *Config) *int { return &c.MaxClients }, "maximum number of connections").between(1, maxConfiguredClients),
	size("maxmemory", true, func(c *Config) *int64 { return &c.MaxMemoryBytes }, "memory usage in bytes at which maxmemory-policy applies; 0: no limit"),
	word("maxmemory-policy", true, func(c *Config) *string { return &c.Eviction.Policy }, command.EvictionPolicies(),
		"which keys are evicted at maxmemory: "+strings.Join(command.EvictionPolicies(), ", ")+" (commands that may need memory are refused)"),
	number("maxmemory-samples", true, func(c *Config) *int { return &c.Eviction.Samples },
		"keys that are compared for each evicted one; at most 1024 have an effect").between(1, math.MaxInt32),
	number("maxmemory-eviction-tenacity", true, func(c *Config) *int { return &c.Eviction.Tenacity },
		"0 to 100: how long clients may wait while many keys are evicted; 10: 0.5 ms").between(0, 100),
	number("lfu-log-factor", true, func(c *Config) *int { return &c.Eviction.Frequency.LogFactor },
		"higher values make a key's LFU counter grow more slowly").between(0, math.MaxInt32),
	number("lfu-decay-time", true, func(c *Config) *int { return &c.Eviction.Frequency.DecayMinutes },
		"idle minutes after which a key's LFU counter drops by one; 0: never").between(0, math.MaxInt32),
	custom("maxmemory-clients", true, func(*Config) string { return "0" }, setMaxMemoryClients, "0: the memory of all clients together has no limit"),
	number("min-replicas-max-lag", true, func(c *Config) *int { return &c.Primary.MinReplicasLag },
		"seconds of silence after which a replica does not count for min-replicas-to-write").between(0, math.MaxInt32),
	number("min-replicas-to-write", true, func(c *Config) *int { return &c.Primary.MinReplicas },
		"number of replicas that must be connected for writes; 0: none").between(0, math.MaxInt32),
	flag("no-appendfsync-on-rewrite", true, func(c *Config) *bool { return &c.AppendOnly.NoFsyncOnSave },
		"do not sync the append-only file while a snapshot or a rewrite is written"),
	fixed("notify-keyspace-events", true, "", "there are no keyspace events", "empty: the server publishes no keyspace events"),
	number("port", true, func(c *Config) *int { return &c.Port }, "port to listen on; 0: a free one").between(0, 65535),
	flag("protected-mode", true, func(c *Config) *bool { return &c.ProtectedMode }, "without a password, accept only clients of this machine"),
	size("proto-max-bulk-len", true, func(c *Config) *int64 { return &c.MaxBulkBytes }, "bytes of one argument").between(minMaxBulkBytes, DefaultMaxBulkBytes),
	typed("repl-backlog-size", true, func(c *Config) *int64 { return &c.Primary.BacklogBytes }, parseBacklog,
		"bytes of changes that are kept for replicas that were away").between(1, math.MaxInt64),
	number("repl-backlog-ttl", true, func(c *Config) *int { return &c.Primary.BacklogTTLSeconds },
		"seconds that these changes are kept after the last replica has left; 0: for ever").between(0, math.MaxInt32),
	flag("repl-diskless-sync", true, func(c *Config) *bool { return &c.Primary.Diskless }, "stream a full sync directly to replicas, without a file"),
	number("repl-diskless-sync-delay", true, func(c *Config) *int { return &c.Primary.DelaySeconds },
		"seconds to wait for more replicas before sending all data").between(0, math.MaxInt32),
	number("repl-diskless-sync-max-replicas", true, func(c *Config) *int { return &c.Primary.DelayReplicas },
		"number of replicas that ends this wait; 0: none").between(0, math.MaxInt32),
	number("repl-ping-replica-period", true, func(c *Config) *int { return &c.Primary.PingSeconds },
		"seconds between two PINGs to replicas").between(1, math.MaxInt32),
	number("repl-timeout", true, func(c *Config) *int { return &c.Primary.TimeoutSeconds },
		"seconds of silence after which a replica is disconnected").between(1, math.MaxInt32),
	text("requirepass", true, func(c *Config) *string { return &c.Password }, "password for AUTH; empty: none"),
	custom("save", true, getSavePoints, setSavePoints, "SECONDS CHANGES …: save the data when so many seconds have passed and so many changes were made; empty: only on demand"),
	number("rdb-key-save-delay", true, func(c *Config) *int { return &c.Saving.SavePauseMicros }, "microseconds that a snapshot waits after each key, for tests"),
	flag("rdb-save-incremental-fsync", true, func(c *Config) *bool { return &c.Saving.Incremental }, "sync the snapshot file while it is written"),
	flag("rdbchecksum", false, func(c *Config) *bool { return &c.Saving.Checksum }, "write a checksum at the end of snapshots, and check it"),
	flag("rdbcompression", true, func(c *Config) *bool { return &c.Saving.Compression }, "compress long strings in snapshots"),
	flag("stop-writes-on-bgsave-error", true, func(c *Config) *bool { return &c.Saving.StopWrites },
		"refuse writes while the data cannot be saved, if there are save points"),
	number("shutdown-timeout", true, func(c *Config) *int { return &c.ShutdownSeconds }, "seconds that a server waits for its replicas before it ends; 0: none"),
	number("slowlog-log-slower-than", true, func(c *Config) *int { return &c.SlowMicros },
		"log commands that take at least this many microseconds; 0: always; -1: never").between(-1, math.MaxInt64),
	number("slowlog-max-len", true, func(c *Config) *int { return &c.SlowEntries }, "entries of the slow log").between(0, math.MaxInt32),
	number("tcp-backlog", false, func(c *Config) *int { return &c.Backlog },
		"length of the queue of connections before they are accepted").between(0, math.MaxInt32),
	number("tcp-keepalive", true, func(c *Config) *int { return &c.KeepAliveSeconds },
		"seconds until the server probes a silent peer; 0: never").between(0, math.MaxInt32),
	number("timeout", true, func(c *Config) *int { return &c.TimeoutSeconds }, "seconds until an idle client is closed; 0: never").between(0, math.MaxInt32),
}))

// aliases maps the names that Valkey or earlier versions of Redis use to those of Redis 7.0.
// CONFIG and the command line still accept the old names.
var aliases = map[string]string{
	"cluster-slave-no-failover":         "cluster-replica-no-failover",
	"cluster-slave-validity-factor":     "cluster-replica-validity-factor",
	"commandlog-execution-slower-than":  "slowlog-log-slower-than",
	"commandlog-slow-execution-max-len": "slowlog-max-len",
	"hash-max-ziplist-entries":          "hash-max-listpack-entries",
	"hash-max-ziplist-value":            "hash-max-listpack-value",
	"list-max-ziplist-size":             "list-max-listpack-size",
	"lua-time-limit":                    "busy-reply-threshold",
	"min-slaves-max-lag":                "min-replicas-max-lag",
	"min-slaves-to-write":               "min-replicas-to-write",
	"primaryauth":                       "masterauth",
	"primaryuser":                       "masteruser",
	"repl-ping-slave-period":            "repl-ping-replica-period",
	"slave-announce-ip":                 "replica-announce-ip",
	"slave-announce-port":               "replica-announce-port",
	"slave-priority":                    "replica-priority",
	"slave-read-only":                   "replica-read-only",
	"slave-serve-stale-data":            "replica-serve-stale-data",
	"slaveof":                           "replicaof",
	"zset-max-ziplist-entries":          "zset-max-listpack-entries",
	"zset-max-ziplist-value":            "zset-max-listpack-value",
}

// withOldNames adds a parameter for each old name, and sorts all parameters by
// name.
func withOldNames(rows []parameter) []parameter {
	for old, name := range aliases {
		row := rows[slices.IndexFunc(rows, func(p parameter) bool { return p.name == name })]
		rows = append(rows, custom(old, row.mutable, row.get, row.set, "the old name of "+name))
	}
	slices.SortFunc(rows, func(a, b parameter) int { return cmp.Compare(a.name, b.name) })
	return rows
}

func findParameter(name string) (parameter, bool) {
	at, ok := slices.BinarySearchFunc(parameters, strings.ToLower(name),
		func(p parameter, name string) int { return cmp.Compare(p.name, name) })
	if !ok {
		return parameter{}, false
	}
	return parameters[at], true
}

// SetParameter sets a parameter by its name in redis.conf.
func (c *Config) SetParameter(name, value string) error {
	p, ok := findParameter(name)
	if !ok {
		return fmt.Errorf("unknown option --%s", name)
	}
	if err := p.setWords(c, value); err != nil {
		return fmt.Errorf("--%s %q: %w", name, value, err)
	}
	return nil
}

// IsParameter reports whether this server supports the named redis.conf
// parameter.
func IsParameter(name string) bool {
	_, ok := findParameter(name)
	return ok
}

// The layout of ParameterHelp's output, in characters: the width of a line and
// the indentation of a description.
const (
	helpWidth  = 80
	helpIndent = 33
)

// ParameterHelp returns a paragraph for each parameter, with its name,
// description and default.
func ParameterHelp(defaults Config) string {
	var b strings.Builder
	for _, p := range parameters {
		help := human.Wrap(fmt.Sprintf("%s (%q)", p.help, p.get(&defaults)), helpWidth-helpIndent)
		indent := "\n" + strings.Repeat(" ", helpIndent)
		name := fmt.Sprintf("  --%-*s ", helpIndent-len("  -- "), p.name)
		if len(name) > helpIndent {
			name = strings.TrimRight(name, " ") + indent
		}
		fmt.Fprintln(&b, name+strings.Join(help, indent))
	}
	return b.String()
}

// VisitParameters calls visit with the name and the description of each
// parameter.
func VisitParameters(visit func(name, help string)) {
	for _, p := range parameters {
		visit(p.name, p.help)
	}
}

func getEncodingNames(c *Config) string {
	if c.Limits.Names70 {
		return "7.0"
	}
	return "7.2"
}

func setEncodingNames(c *Config, v string) error {
	if v != "7.0" && v != "7.2" {
		return errors.New("argument must be 7.0 or 7.2")
	}
	c.Limits.Names70 = v == "7.0"
	return nil
}

func getBind(c *Config) string { return strings.Join(c.Bind, " ") }

func setBind(c *Config, v string) error {
	addresses := strings.Fields(v)
	if len(addresses) == 0 {
		return errors.New("no address")
	}
	for _, a := range addresses {
		if host := strings.TrimPrefix(a, "-"); bindIP(host) == nil {
			return fmt.Errorf("%s is not an IP address", host)
		}
	}
	c.Bind = addresses
	return nil
}

func setMaxMemoryClients(_ *Config, v string) error {
	if share, ok := strings.CutSuffix(v, "%"); ok {
		if percent, err := strconv.Atoi(share); err != nil || percent < 0 {
			return errors.New("argument must be a memory or percent value")
		} else if percent > 100 {
			return errors.New("percentage argument must be less or equal to 100")
		}
	} else if _, err := command.ParseBytes(v); err != nil {
		return errors.New("argument must be a memory or percent value")
	}
	if v != "0" && v != "0%" {
		return errors.New("the memory of all clients together has no limit")
	}
	return nil
}

func checkDir(v string) error {
	if info, err := os.Stat(v); err != nil || !info.IsDir() {
		return errors.New("no such directory")
	}
	return nil
}
