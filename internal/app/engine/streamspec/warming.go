package streamspec

import (
	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// Warming describes the warm-up of a cache whose preload has let keys expire. Those stay expired,
// and the others keep their TTLs; see [workloads.Workload.KeepLives].
type Warming struct {
	SteadyRate float64 // of the preload
	Requests   int64   // of all streams, including the writes that are left out
}

// source returns one of several streams without its writes to expired keys.
func (w *Warming) source(workload *workloads.Workload, whole request.Source, streams int) request.Source {
	return &warmingSource{
		whole: whole,
		admit: workload.KeepLives(w.SteadyRate),
		left:  (w.Requests + int64(streams) - 1) / int64(streams),
	}
}

// warmingSource counts its requests itself, so that it ends even if it leaves out all of them.
type warmingSource struct {
	whole request.Source
	admit func(*request.Request) bool
	left  int64
}

// Next implements request.Source.
func (s *warmingSource) Next(r *request.Request) bool {
	for s.left > 0 && s.whole.Next(r) {
		s.left--
		if s.admit(r) {
			return true
		}
	}
	return false
}

// Refill returns the request.Load.Refill of a load that fills its misses. warming may be nil, and
// the other arguments are those of [workloads.Workload.Refill].
func Refill(w *workloads.Workload, warming *Warming, workers int, preloaded bool,
) func(worker int, missed, next *request.Request) bool {
	refill := w.Refill(workers, preloaded)
	if warming == nil {
		return refill
	}
	admit := make([]func(*request.Request) bool, workers)
	for i := range admit {
		admit[i] = w.KeepLives(warming.SteadyRate)
	}
	return func(worker int, missed, next *request.Request) bool {
		return refill(worker, missed, next) && admit[worker](next)
	}
}
