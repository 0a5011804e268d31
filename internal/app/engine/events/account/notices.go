package account

import (
	"slotbench/internal/base/notice"
)

// The notices about migrations, faults and outages.
var (
	unplannedFailover   = notice.DefineProminent("unplanned_failover")
	nodeOutage          = notice.DefineProminent("node_outage")
	pauseProbeProblem   = notice.Define("pause_probe_problem", notice.Warning, "pause")
	pauseProbeKeysLeft  = notice.Define("pause_probe_keys_left", notice.Note)
	migrationNotReached = notice.Define("migration_not_reached", notice.Warning, "migration", "pause")
	migrationObserved   = notice.DefineProminent("migration_observed")
	migrationAborted    = notice.Define("migration_aborted", notice.Warning, "migration")
	slotsLeftOpen       = notice.Define("slots_left_open", notice.Warning, "migration")
	migrationPartlySeen = notice.Define("migration_partly_seen", notice.Warning, "migration")
	eventNotReached     = notice.DefineProminent("event_not_reached")
	eventSkipped        = notice.DefineProminent("event_skipped")
	eventNotCalm        = notice.DefineProminent("event_not_calm")
	eventOutlastedLoad  = notice.DefineProminent("event_outlasted_load")
	pauseProbeErrors    = notice.Define("pause_probe_errors", notice.Warning, "pause")
	pauseProbeLoad      = notice.Define("pause_probe_load", notice.Note)
)
