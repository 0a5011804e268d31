package streamspec

import (
	"time"

	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// Maker makes streams from specs.
type Maker struct {
	workload     *workloads.Workload
	waitReplicas int
	waitLimit    time.Duration

	set     int // ID of the most recently made set of streams
	sources []request.Source
}

// NewMaker returns a Maker for a workload. If waitReplicas is above 0, each write
// waits for so many replicas, but no longer than waitLimit.
func NewMaker(workload *workloads.Workload, waitReplicas int, waitLimit time.Duration) *Maker {
	return &Maker{workload: workload, waitReplicas: waitReplicas, waitLimit: waitLimit}
}

// Streams returns one agent's share of the streams that a spec describes.
// The last two arguments are the agent's index and the total number of agents.
func (m *Maker) Streams(r *Spec, index, agents int) ([]request.Stream, error) {
	count := r.Streams
	continues := !r.Preload && Continues(m.workload)
	if continues {
		count = r.Measured
	}
	if r.Set == 0 || r.Set != m.set {
		m.set, m.sources = r.Set, nil
		for i := index; i < count; i += agents {
			m.sources = append(m.sources, m.source(r, i))
		}
	}
	sources := m.sources
	if continues {
		sources = m.shareAmong((r.Streams - index + agents - 1) / agents)
	}
	var profile workloads.Profile
	if r.Phase != nil {
		var err error
		if profile, err = r.Phase.Profile(r.Capacity); err != nil {
			return nil, err
		}
	}
	streams := make([]request.Stream, len(sources))
	for j, source := range sources {
		if r.Warming != nil {
			source = r.Warming.source(m.workload, source, r.Streams)
		}
		streams[j].Source = source
		streams[j].ReadsClock = m.workload.ReadsClock()
		switch i := index + j*agents; {
		case r.Phase != nil:
			streams[j].Schedule = m.workload.PhaseSchedule(r.Arrival, profile, r.Number, i, r.Streams)
		case r.Rate > 0:
			streams[j].Schedule = m.workload.Schedule(r.Arrival, i, r.Streams, r.Rate)
		case r.Wait.IsSet():
			streams[j].Waits = newWaits(m.workload, r, i)
		}
	}
	return streams, nil
}

// source returns the source of requests for stream i of a spec. If the
// workload gives each stream its own keys, it only has the streams of the
// measurement.
func (m *Maker) source(r *Spec, i int) request.Source {
	if r.Preload && m.workload.HasCommands() {
		return m.workload.Stage(r.Stage, i, r.Streams)
	}
	if r.Preload {
		source := m.workload.PreloadFor(r.SteadyRate, i, r.Streams)
		source.(request.Paced).SetPace(r.Rate)
		return source
	}
	i += r.First
	if m.workload.DealsOut() {
		i %= r.Measured
	}
	stream := m.workload.Stream
	if r.Standalone {
		stream = m.workload.StandaloneStream
	}
	if m.waitReplicas > 0 {
		return newReplicated(stream(i), m.waitReplicas, m.waitLimit)
	}
	return stream(i)
}
