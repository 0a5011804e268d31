package account

import (
	"slotbench/internal/base/notice"
)

// The notices about migrations, faults and outages.
var (
	unplannedFailover   = notice.Define("unplanned_failover", notice.Warning)
	nodeOutage          = notice.Define("node_outage", notice.Warning)
	pauseProbeProblem   = notice.Define("pause_probe_problem", notice.Warning, "pause")
	pauseProbeKeysLeft  = notice.Define("pause_probe_keys_left", notice.Warning)
	migrationNotReached = notice.Define("migration_not_reached", notice.Warning, "migration", "pause")
	migrationObserved   = notice.Define("migration_observed", notice.Warning)
	migrationAborted    = notice.Define("migration_aborted", notice.Warning)
	slotsLeftOpen       = notice.Define("slots_left_open", notice.Warning)
	migrationPartlySeen = notice.Define("migration_partly_seen", notice.Warning, "migration")
	eventNotReached     = notice.Define("event_not_reached", notice.Warning)
	eventSkipped        = notice.Define("event_skipped", notice.Warning)
	eventNotCalm        = notice.Define("event_not_calm", notice.Warning)
	eventOutlastedLoad  = notice.Define("event_outlasted_load", notice.Warning)
	pauseProbeErrors    = notice.Define("pause_probe_errors", notice.Warning, "pause")
	pauseProbeLoad      = notice.Define("pause_probe_load", notice.Note)
)
