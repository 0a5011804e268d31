package fake

import (
	"time"

	"slotbench/internal/load/request"
	"slotbench/targets"
)

// System is a Cluster that opens its own drivers, so that whole experiments can run on it.
type System struct {
	*Cluster
	Driver Driver // each driver begins as a copy of it
}

// OpenDriver returns a new driver. If access asks for replicas, they answer all reads.
func (s *System) OpenDriver(access targets.Access, timeout time.Duration) request.Driver {
	d := s.Driver
	d.Cluster = s.Cluster
	d.timeout = timeout
	d.replicaReads = access.Reads != nil
	return &d
}
