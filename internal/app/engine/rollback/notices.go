package rollback

import (
	"slices"

	"slotbench/internal/base/notice"
)

// The notices about the state in which a run leaves an existing server.
var (
	rollbackLogFailed  = notice.DefineProminent("rollback_log_failed")
	emptyNodeRestored  = notice.Define("empty_node_restored", notice.Note)
	keysOnOldPrimary   = notice.DefineProminent("keys_on_old_primary")
	serverRestarted    = notice.Define("server_restarted", notice.Warning, "cpu", "memory.key")
	serverFailedOver   = notice.Define("server_failed_over", notice.Warning, "cpu", "memory.key")
	serverChanged      = notice.Define("server_changed", notice.Warning, "cpu", "memory.key")
	serversMixed       = notice.Define("servers_mixed", notice.Warning, slices.Concat(notice.Memory, []string{"cpu", "memory.key"})...)
	failoverInCleanup  = notice.DefineProminent("failover_in_cleanup")
	changeKept         = notice.Define("change_kept", notice.Note)
	foreignKeysEvicted = notice.DefineProminent("foreign_keys_evicted")
	nothingEvicted     = notice.Define("nothing_evicted", notice.Note)
)
