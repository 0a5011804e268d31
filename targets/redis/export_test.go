package redis

import (
	"slotbench/targets"
)

// WithRemedies gives a launched cluster the errors of an existing one, and reports whether it had others.
func WithRemedies(c targets.Cluster) bool {
	n := c.(*cluster).Nodes
	lacked := n.Remedy("commands") == ""
	n.Temporary = false
	return lacked
}
