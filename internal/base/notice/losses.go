package notice

import "slices"

// lossCodes holds the notices that a system may lose, or has lost, data of its users.
var lossCodes = []Code{
	"failover_loses_writes",
	"foreign_keys_evicted",
	"handover_not_paused",
	"migration_can_lose_writes",
	"server_failed_over",
	"server_restarted",
}

// WarnsOfLoss reports whether a notice warns of lost data. No request for quiet may hide such a notice.
func WarnsOfLoss(n Notice) bool { return slices.Contains(lossCodes, n.Code) }
