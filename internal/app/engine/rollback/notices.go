package rollback

import "slotbench/internal/base/notice"

// The notices about the state in which a run leaves an existing server.
var (
	rollbackLogFailed  = notice.Define("rollback_log_failed", notice.Warning)
	emptyNodeRestored  = notice.Define("empty_node_restored", notice.Note)
	keysOnOldPrimary   = notice.Define("keys_on_old_primary", notice.Warning)
	serverRestarted    = notice.Define("server_restarted", notice.Warning)
	serverFailedOver   = notice.Define("server_failed_over", notice.Warning)
	serversMixed       = notice.Define("servers_mixed", notice.Warning)
	failoverInCleanup  = notice.Define("failover_in_cleanup", notice.Warning)
	changeKept         = notice.Define("change_kept", notice.Note)
	foreignKeysEvicted = notice.Define("foreign_keys_evicted", notice.Warning)
	nothingEvicted     = notice.Define("nothing_evicted", notice.Note)
)
