package engine

import "slotbench/internal/load/clients"

// chooseThreads sets the threads of the open loops that follow, from their work. Warm-up and
// measurement get the same threads, since connections belong to threads.
func (e *engine) chooseThreads() {
	e.shape.threads = 0
	if !e.ChoosesThreads || e.shape.closed {
		return
	}
	machines := 1
	if e.coordinator != nil {
		machines = e.driver.Workers()
	}
	work := clients.Work{
		Connections:    e.shape.connections / machines,
		Pipeline:       e.Pipeline,
		ReconnectEvery: e.ReconnectEvery,
		TLS:            e.Cluster.Access().TLS != nil,
	}
	if !e.SelfTimed {
		highest := e.shape.rate
		for _, phase := range e.loadPhases() {
			highest = max(highest, phase.PerSec)
		}
		requestBytes, _ := e.workload.RequestBytes()
		work.PerSec = highest / float64(machines)
		work.Bytes = requestBytes + e.workload.ReplyBytes()
	}
	e.shape.threads = work.Threads()
	if e.shape.threads < e.Threads && !e.isSession {
		e.rec.Config.MaxThreads = e.Threads
		e.rec.Config.Threads = e.shape.threads
	}
}
