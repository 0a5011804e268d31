package balance

import (
	"os"

	"slotbench/internal/app"
	"slotbench/internal/keys/rebalance"
)

// ReadPlanFile reads the file of --plan.
func ReadPlanFile(path string) (*rebalance.Plan, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, app.Usagef("--plan: %w", err)
	}
	defer file.Close()
	plan, err := rebalance.ReadPlan(file)
	if err != nil {
		return nil, app.Usagef("--plan %s: %w", path, err)
	}
	return plan, nil
}
