package keyset

import (
	"context"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// NodeBytes holds two figures for a running server: the sum of the sizes of its
// keys, and the memory that the server itself reports for them.
type NodeBytes struct {
	Addr             string
	Summed, Reported uint64
}

// otherMemory holds the fields of INFO memory that are included in used_memory,
// but are not memory of keys.
var otherMemory = []string{
	"used_memory_startup", "mem_clients_normal", "mem_cluster_links", "mem_aof_buffer", "used_memory_scripts_eval", "used_memory_functions",
}

// reportedBytes returns the memory that a server reports for its keys,
// including its hash tables. It returns 0 if the server does not report it.
func reportedBytes(ctx context.Context, options *redis.Options) uint64 {
	client := newClient(options)
	defer client.Close()
	text, err := client.Info(ctx, "memory").Result()
	if err != nil {
		return 0
	}
	return bytesOfKeys(text)
}

func bytesOfKeys(info string) uint64 {
	fields, collects := map[string]uint64{}, false
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name], _ = strconv.ParseUint(value, 10, 64)
		collects = collects || name == "mem_allocator" && value == "go"
	}
	if collects { // this server is our reference server: it counts keys exactly, but its used_memory includes garbage
		return fields["used_memory_dataset"]
	}
	if fields["used_memory_startup"] == 0 || fields["used_memory_dataset"] == 0 {
		return 0
	}
	// From Redis 7.0 on, the replicas' buffers are a part of the backlog,
	// and must not count twice.
	other := max(fields["mem_total_replication_buffers"], fields["mem_replication_backlog"]+fields["mem_clients_slaves"])
	for _, name := range otherMemory {
		other += fields[name]
	}
	return fields["used_memory"] - min(fields["used_memory"], other)
}
