package results

import (
	"slices"

	"slotbench/internal/base/lists"
)

// Replication shows how far the replicas were behind their primaries during the
// measurement, sampled at regular intervals.
type Replication struct {
	Replicas     int                `json:"replicas"`      // the largest number of connected replicas
	EverySeconds float64            `json:"every_seconds"` // between two samples
	BehindP50    int64              `json:"behind_p50_bytes"`
	BehindMax    int64              `json:"behind_max_bytes"`
	FullSyncs    int64              `json:"full_syncs"` // full resynchronisations
	Points       []ReplicationPoint `json:"points"`
}

// ReplicationPoint is one sample of all replicas.
type ReplicationPoint struct {
	AtSeconds   float64 `json:"at_seconds"`   // from the start of the measurement
	Replicas    int     `json:"replicas"`     // replicas that answered and are connected
	BehindBytes int64   `json:"behind_bytes"` // how far the slowest replica was behind its primary in the replication stream
	FullSyncs   int64   `json:"full_syncs"`   // since the start of the measurement
}

// MaxReplicationPoints is the largest number of samples in a record. Beyond it,
// Add deletes every second sample and doubles EverySeconds.
const MaxReplicationPoints = 600

// Add adds a sample.
func (r *Replication) Add(p ReplicationPoint) {
	if len(r.Points) == MaxReplicationPoints {
		for i := range len(r.Points) / 2 {
			r.Points[i] = r.Points[2*i+1]
		}
		r.Points = r.Points[:len(r.Points)/2]
		r.EverySeconds *= 2
	}
	r.Points = append(r.Points, p)
	r.Replicas = max(r.Replicas, p.Replicas)
	r.BehindMax = max(r.BehindMax, p.BehindBytes)
	r.FullSyncs = max(r.FullSyncs, p.FullSyncs)
}

// Close computes the median. Call it after the last sample.
func (r *Replication) Close() {
	behind := lists.Map(r.Points, func(p ReplicationPoint) int64 { return p.BehindBytes })
	slices.Sort(behind)
	if len(behind) > 0 {
		r.BehindP50 = behind[(len(behind)-1)/2]
	}
}
