package plan

import (
	"slotbench/internal/base/notice"
)

// The notices about events that will not go as the user may expect.
var (
	planDoubt          = notice.DefineProminent("plan_doubt")
	noFailoverExpected = notice.Define("no_failover_expected", notice.Warning, "downtime")
	// EventLate says that an event will begin late, or did.
	EventLate = notice.DefineProminent("event_late")
)
