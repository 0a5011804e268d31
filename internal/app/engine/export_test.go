package engine

import (
	"testing"

	"slotbench/internal/app/engine/fake"
)

// AttachedFakePlan returns the plan of a short run on an attached fake cluster,
// and a function that counts the cluster's keys.
func AttachedFakePlan(t *testing.T, nodes int) (plan *Plan, keys func() int) {
	c := fake.NewCluster(nodes, false)
	plan, _ = fakePlan(t, c)
	return plan, c.Keys
}
