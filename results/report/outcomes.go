package report

import (
	"slotbench/internal/text/human"
	"slotbench/results/bycommand"
)

// outcomesSection returns the replies of each system by the names that the workload gives them.
func (h *headline) outcomesSection() human.Section { return bycommand.Outcomes(h.systemsOfRows()) }
