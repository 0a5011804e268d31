package record

import (
	"strings"

	"slotbench/internal/load/tap"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/serverinfo"
)

// clientsCost returns what the clients caused during a log. dump is the snapshot that was sent
// meanwhile, or nil.
func clientsCost(l *tap.Log, dump *snapshot) traffic.Cost {
	before := serverinfo.Parse(l.Before)
	after := serverinfo.Parse(l.After)
	own := l.Own.Cost
	if dump != nil {
		acks := dump.acks.Load()
		own.Commands += acks
		own.SocketReads += acks
		own.BytesIn += acks * int64(len(ack))
	}
	// Hits and misses need no exact reading, since our own commands look up no key. So Dragonfly's
	// count too, although another connection has read them just after the log.
	covers := func(field string) bool { return l.Exact || (l.Cut == nil && strings.HasPrefix(field, "keyspace_")) }
	grown := func(field string, own int64) int64 {
		if !covers(field) || before[field] == "" || after[field] == "" {
			return -1
		}
		return max(-1, after.Int(field)-before.Int(field)-own) // negative after CONFIG RESETSTAT
	}
	replicated := grown("total_net_repl_output_bytes", 0)
	c := traffic.Cost{
		Commands:     grown("total_commands_processed", own.Commands),
		BytesIn:      grown("total_net_input_bytes", own.BytesIn),
		BytesOut:     grown("total_net_output_bytes", own.BytesOut+max(0, replicated)),
		SocketReads:  grown("total_reads_processed", own.SocketReads),
		Hits:         grown("keyspace_hits", 0),
		Misses:       grown("keyspace_misses", 0),
		Errors:       grown("total_error_replies", own.Errors),
		Nodes:        1,
		BusiestShare: 1,
	}
	if replicated < 0 && (dump != nil || after.Int("connected_slaves") > 0) { // before Redis 7.0
		c.BytesOut = -1
	}
	return c
}

// replicaCost returns what a replica's own clients caused during a log with some lines. Its counters
// include the replication stream.
func replicaCost(l *tap.Log, lines int64) traffic.Cost {
	c := clientsCost(l, nil)
	c.Commands = lines
	c.SocketReads = -1
	const stream = "total_net_repl_input_bytes"
	before, after := serverinfo.Parse(l.Before).Int(stream), serverinfo.Parse(l.After).Int(stream)
	if c.BytesIn -= after - before; c.BytesIn < 0 || before < 0 || after < before {
		c.BytesIn = -1
	}
	return c
}
