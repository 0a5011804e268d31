package fake

import (
	"context"
	"fmt"

	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

func (c *Cluster) replicas() (all []targets.Replica) {
	if !c.Replicated {
		return nil
	}
	for i := range c.Data {
		all = append(all, targets.Replica{Addr: fmt.Sprint("127.0.0.1:", 8000+i), Of: i})
	}
	return all
}

// Replicas implements targets.ReplicasLister.
func (c *Cluster) Replicas(context.Context) ([]targets.Replica, error) {
	c.Lock()
	defer c.Unlock()
	return c.replicas(), nil
}

// Standby implements targets.StandbyReporter.
func (c *Cluster) Standby(context.Context) (all []serverinfo.Stats, _ error) {
	c.Lock()
	defer c.Unlock()
	for i, replica := range c.replicas() {
		stats := *c.countersOf(len(c.Data) + i)
		stats.Addr = replica.Addr
		stats.Replica = true
		all = append(all, stats)
	}
	return all, nil
}
