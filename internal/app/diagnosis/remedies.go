package diagnosis

import (
	"cmp"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

// settingNames lists the parameters that say what a node logs, and which remedies are left.
var settingNames = []string{
	"slowlog-log-slower-than", "latency-monitor-threshold", "appendfsync", "maxmemory-eviction-tenacity",
	"lazyfree-lazy-user-del", "lazyfree-lazy-user-flush", "lazyfree-lazy-server-del", "lazyfree-lazy-expire", "lazyfree-lazy-eviction",
}

// remedies holds the advice for each label of a finding, which is its kind unless it has a better word.
var remedies = map[string]string{
	results.CauseFork: "take snapshots and rewrite the append-only file on a replica or at a quiet hour, and keep nodes small: " +
		"a fork takes longer the more memory a node has",
	results.CauseScript:        "make the script do a bounded piece of work in each call, since a node serves nobody while a script runs",
	results.CauseFsync:         "put the append-only file on a faster disk of its own",
	results.CauseExpiry:        "add a random part to each time to live, so that keys do not expire together",
	results.CauseEviction:      "raise maxmemory or add nodes",
	results.CauseServerTask:    "LATENCY DOCTOR on the node has advice for this event",
	results.CauseClientPause:   "find the tool that pauses clients, usually for a failover or an upgrade, and let it run at a quiet hour",
	results.CauseSaturation:    "send the node fewer or cheaper commands, or spread them over more nodes or over replicas",
	results.CauseConnections:   "let clients keep their connections open, in a pool",
	results.CauseMonitor:       "end the clients that CLIENT LIST shows with the flag O, and forbid MONITOR with the ACL rule -monitor",
	results.CauseTransfer:      "send fewer bytes: smaller values or messages, or big collections in parts",
	results.CauseRestart:       "the node's log says why it ended; if it does not, look for the OOM killer in the kernel's log",
	results.CauseRoleChange:    "the node's log says who began the failover",
	results.CauseEvent:         "none is needed: the run caused it on purpose",
	results.CauseLoadGenerator: "measure from a machine with a free CPU",
	results.CauseNetwork:       "check the path to the node: a proxy, another zone, or lost packets. Measure again on the node's own host to be sure",
	results.CauseFrozen:        "check the node's host for a CPU limit, swapping, steal time and other busy processes, and then the network",
	results.CauseSlowNode:      "compare the node's host, settings and share of the requests with those of the other nodes",

	"outside commands":           "set latency-monitor-threshold and measure again, or profile the server with perf",
	"I/O threads":                "give each I/O thread a free CPU and raise io-threads, or send fewer bytes and open fewer connections",
	"disk or CPU":                "check the disk, for which a rewrite waits as it begins and ends, and then the host's CPUs",
	"replicas":                   "INFO replication shows which replica lags; give WAIT a timeout",
	"maxclients":                 "find the clients that leak connections with CLIENT LIST, or raise maxclients",
	"maxmemory-clients":          "find the clients with large buffers with CLIENT LIST, or raise maxmemory-clients",
	"client-output-buffer-limit": "the node's log names the clients that read too slowly: fix them, or raise the limit",
}

// commandRemedies holds the advice for commands whose name says why they take long.
var commandRemedies = map[string]string{
	"KEYS":         "replace KEYS by SCAN, and forbid it with the ACL rule -keys",
	"SCAN":         "give SCAN a smaller COUNT",
	"HGETALL":      "read the hash in parts with HSCAN or HMGET, or split it",
	"HKEYS":        "read the hash in parts with HSCAN, or split it",
	"HVALS":        "read the hash in parts with HSCAN, or split it",
	"SMEMBERS":     "read the set in parts with SSCAN, or split it",
	"LRANGE":       "read the list in short ranges",
	"ZRANGE":       "read the sorted set in short ranges, or with ZSCAN",
	"EXEC":         "put fewer commands into each transaction, or pipeline them without MULTI",
	"PUBLISH":      "PUBLISH takes longer with each subscriber and pattern: have fewer of them, or smaller messages",
	"BGREWRITEAOF": "it syncs files and forks: check the disk, and rewrite at a quiet hour",
	"SAVE":         "replace SAVE by BGSAVE",
	"MIGRATE":      "move fewer keys in each call and split big keys, or migrate slots atomically",
	"RESTORE":      "split big keys before they are moved or copied",
	"DEBUG SLEEP":  "find the client that sends it, and set enable-debug-command no",
}

// ownRemedies replaces advice that is meant for Redis, by command or kind, for a product with OwnSettings.
var ownRemedies = map[string]string{
	results.CauseScript: "make the script do a bounded piece of work in each call, since its thread and its keys serve nobody else meanwhile",
	results.CauseDelete: "delete big keys in parts, or split them",
	"FLUSHALL":          "flush at a quiet hour",
	"FLUSHDB":           "flush at a quiet hour",
	"SCRIPT FLUSH":      "flush at a quiet hour",
	"FUNCTION FLUSH":    "flush at a quiet hour",
	"SAVE":              "take snapshots on a replica or at a quiet hour, and split big keys",
	"BGSAVE":            "take snapshots on a replica or at a quiet hour, and split big keys",
	"DEBUG SLEEP":       "find the client that sends it",
	"LOADING":           "the node's log says why it loaded its data",
}

// LoadingRemedy returns the advice for a node that answers LOADING.
func LoadingRemedy(p product.Product) string {
	remedy, _ := remedyOf(&finding{kind: results.CauseRefusal, what: "LOADING"}, p, nil)
	return remedy
}

// Remedy returns what to do about a slow command, or "" if its name does not tell.
func Remedy(command string, p product.Product) string {
	remedy, _ := remedyOf(&finding{kind: kindOfCommand(command), what: command, command: command}, p, nil)
	return remedy
}

// remedyOf returns what follows from a finding, or "", and the setting that it proposes. It never
// proposes a setting that the node is known to have.
func remedyOf(f *finding, p product.Product, settings serverinfo.Info) (remedy, setting string) {
	command := strings.TrimSuffix(cmp.Or(f.inner, f.command), "-ASKING")
	const defaultTenacity = 10
	var otherwise string
	switch own := cmp.Or(ownRemedies[f.what], ownRemedies[f.kind]); {
	case f.remedy != "":
		return f.remedy, ""
	case f.manyArgs && !isScript(f.command) && command != "MIGRATE":
		return "pass fewer arguments in each call of " + command, ""
	case p.OwnSettings && own != "":
		return own, ""
	case command == "DEL":
		setting = "lazyfree-lazy-user-del yes"
		otherwise = "delete with UNLINK"
	case isOneOf(command, "FLUSHALL", "FLUSHDB", "SCRIPT FLUSH", "FUNCTION FLUSH"):
		setting = "lazyfree-lazy-user-flush yes"
		otherwise = "send " + command + " ASYNC"
	case f.kind == results.CauseDelete && replacesKey(command):
		setting = "lazyfree-lazy-server-del yes"
		otherwise = "UNLINK the key first"
	case f.kind == results.CauseEviction && f.bigKeys:
		setting = "lazyfree-lazy-eviction yes"
		otherwise = remedies[f.kind]
	case (f.kind == results.CauseExpiry && f.bigKeys) || (f.kind == results.CauseDelete && setsExpiry(command)):
		setting = "lazyfree-lazy-expire yes"
		otherwise = "split the big keys that analyze keys finds"
	case f.kind == results.CauseEviction && settings.Int("maxmemory-eviction-tenacity") > defaultTenacity:
		setting = "maxmemory-eviction-tenacity 10"
		otherwise = remedies[f.kind]
	case f.kind == results.CauseFsync && settings["appendfsync"] == "always":
		return remedies[f.kind] + ", or set appendfsync everysec if you can afford to lose the last two seconds of writes", "appendfsync everysec"
	}
	// Many quick calls are not cured by what shortens a slow one.
	if setting != "" && f.kind != results.CauseSaturation {
		if name, value, _ := strings.Cut(setting, " "); settings[name] == value {
			return otherwise, ""
		}
		return "set " + setting + ", or " + otherwise, setting
	}
	if isSimple(command) {
		otherwise = "it is quick by itself: look for a big value at its key, and for subscribers to keyspace notifications"
	} else if c := keyspec.Named(command); c != nil && c.HasKeys() {
		otherwise = "let " + command + " work on less data in each call"
	}
	if f.quick {
		command = ""
	}
	return cmp.Or(commandRemedies[command], refusals[f.what], remedies[f.what], remedies[f.kind], otherwise), ""
}
