package tap

import (
	"fmt"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// CheckBacklog returns what PSYNC may cost a server, or nil if its INFO shows no lack of room.
// The first replica gives a server a replication backlog, which counts toward maxmemory, and
// stays for repl-backlog-ttl. After an error, only --allow-eviction lets a command send PSYNC.
func CheckBacklog(addr string, info serverinfo.Info) error {
	limit := info.Int("maxmemory")
	free := max(0, limit-info.Int("used_memory"))
	size := info.Int("repl_backlog_size")
	if limit <= 0 || info["repl_backlog_active"] != "0" || size <= free {
		return nil
	}
	return fmt.Errorf("%s has %s of %s free, and replication leaves a backlog of up to %s there, so it may evict keys or refuse writes",
		addr, human.Bytes(free), human.Bytes(limit), human.Bytes(size))
}
