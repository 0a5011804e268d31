package engine

import "slotbench/internal/load/clients"

// chooseThreads sets the threads of the open loops that follow, from their work. Warm-up and
// measurement get the same threads, since connections belong to threads.
func (e *engine) chooseThreads() {
	e.loadThreads = 0
	if !e.ChoosesThreads || e.Closed() {
		return
	}
	machines := 1
	if e.coordinator != nil {
		machines = e.driver.Workers()
	}
	work := clients.Work{
		Connections:    e.Connections / machines,
		Pipeline:       e.Pipeline,
		ReconnectEvery: e.ReconnectEvery,
		TLS:            e.Cluster.Access().TLS != nil,
	}
	if e.Trace == nil {
		highest := e.rate
		for _, phase := range e.loadPhases() {
			highest = max(highest, phase.PerSec)
		}
		requestBytes, _ := e.Workload.RequestBytes()
		work.PerSec = highest / float64(machines)
		work.Bytes = requestBytes + e.Workload.ReplyBytes()
	}
	e.loadThreads = work.Threads()
	if e.loadThreads < e.Threads && !e.isSession {
		e.rec.Config.MaxThreads = e.Threads
		e.rec.Config.Threads = e.loadThreads
	}
}
