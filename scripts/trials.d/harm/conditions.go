package harm

import "context"

// mostCommands is about the number of different commands that a program sends
// to one side.
const mostCommands = 14

// hideable holds the fields and sections of INFO on which a decision may rest.
var hideable = []string{
	"# Keyspace", "# Keyspace", "# Keyspace", "# Replication", "# Memory", "# Stats", "# Server", "# Commandstats",
	"run_id", "uptime_in_seconds", "redis_version", "role", "master_replid", "master_repl_offset", "connected_slaves", "slave0",
	"maxmemory", "maxmemory_policy", "used_memory", "used_memory_dataset", "evicted_keys", "expired_keys", "cluster_enabled",
}

// impose begins the round's condition, on one of its sides.
func (r *round) impose(ctx context.Context) error {
	s := pick(r.random, r.sides())
	switch r.condition {
	case forbid: // counting the commands as they come reaches all that the programs use, today and later
		nth := 1 + r.random.IntN(mostCommands)
		s.front.change(func() { s.front.forbidNth = nth })
	case hide:
		hidden := pick(r.random, hideable)
		r.note("the %s: INFO lacks %s", s.name, hidden)
		s.front.change(func() { s.front.hidden = hidden })
	case misrouted:
		return r.misrouteOn(ctx, s)
	case unsaved:
		return r.failSaveOn(ctx, s)
	}
	return nil
}
