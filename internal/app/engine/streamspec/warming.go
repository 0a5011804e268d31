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
	steps []request.Request // the rest of an iteration
}

// Next implements request.Source.
func (s *warmingSource) Next(r *request.Request) bool {
	for s.left > 0 && s.nextSingle(r) {
		s.left--
		if s.admit(r) {
			return true
		}
	}
	return false
}

// nextSingle makes the next request. The steps of an iteration become plain requests, since
// some of them may be left out. The source must still give all of them at once.
func (s *warmingSource) nextSingle(r *request.Request) bool {
	if len(s.steps) > 0 {
		*r = s.steps[0]
		s.steps = s.steps[1:]
	} else if !s.whole.Next(r) {
		return false
	} else if step := r.Step(); step != nil {
		s.steps = make([]request.Request, step.Remaining)
		for i := range s.steps {
			s.steps[i].Outcome = r.Outcome
			s.whole.Next(&s.steps[i])
		}
	}
	r.Form = withoutStep(r.Form)
	return true
}

// withoutStep returns the form that a request would have outside an iteration.
func withoutStep(f *request.Form) *request.Form {
	switch {
	case f == nil || f.Step == nil:
		return f
	case f.Answers == 1 && f.Script == "" && f.Check == nil:
		return nil
	}
	plain := *f
	plain.Step = nil
	return &plain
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
