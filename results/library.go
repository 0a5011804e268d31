package results

import "slotbench/internal/load/request"

// Library describes the client library that sent the load, and breaks request
// latency down into stages. A stage's distribution contains a request only if
// the library reported both the start and the end of that stage.
type Library struct {
	Name       string         `json:"name"`    // of the driver
	Version    string         `json:"version"` // name and version of the library
	Runtime    string         `json:"runtime"` // version of its language's runtime
	Options    map[string]any `json:"options"` // given with --driver-option
	CPUSeconds *float64       `json:"cpu_seconds"`
	// CPUPerRequest is the driver's CPU time per request.
	CPUPerRequest *float64  `json:"cpu_us_per_request"`
	BusyShare     []float64 `json:"busy_share"` // share of one CPU that each process used

	Taken     Latency `json:"taken_us"`     // from the due time until the application called the library
	Written   Latency `json:"written_us"`   // from then until the library wrote the command
	Answered  Latency `json:"answered_us"`  // from then until the library read the reply
	Delivered Latency `json:"delivered_us"` // from then until the application had the reply

	Repeated *int64       `json:"repeated"` // how often the library resent a command; null if it does not report retries
	Own      *LibraryCost `json:"own"`      // null: not measured
}

// LibraryCost holds a library's performance against servers that do no work.
// Only the library, the driver and this machine limit that performance.
type LibraryCost struct {
	CeilingPerSec float64 `json:"ceiling_per_sec"` // closed loop
	RatePerSec    float64 `json:"rate_per_sec"`    // rate of the run, or the library's highest rate if that is lower
	P50US         float64 `json:"p50_us"`          // response time at this rate
	P99US         float64 `json:"p99_us"`
}

// Stages is a request sink that breaks a client library's request latency down
// into stages.
type Stages struct{ workers []*workerStages }

// workerStages holds the stages of one worker's requests.
type workerStages struct {
	taken, written, answered, delivered *coarseDist
	shown, repeated                     int64
}

func newWorkerStages() *workerStages {
	return &workerStages{newCoarseDist(), newCoarseDist(), newCoarseDist(), newCoarseDist(), 0, 0}
}

// NewStages returns an empty sink for one worker.
func NewStages() *Stages { return NewStagesFor(1) }

// NewStagesFor returns an empty sink for a number of workers.
func NewStagesFor(workers int) *Stages {
	s := &Stages{}
	for range max(1, workers) {
		s.workers = append(s.workers, newWorkerStages())
	}
	return s
}

// Record adds a request.
func (s *Stages) Record(worker int, r *request.Request) {
	w := s.workers[worker%len(s.workers)]
	if r.Sent > 0 {
		w.shown++
		w.repeated += int64(r.Sent) - 1
	}
	if r.Taken == 0 || !r.Status.Succeeded() {
		return
	}
	w.taken.record(max(0, r.Taken-r.Due), 1)
	if r.Written > r.Taken { // otherwise the library does not report when it wrote the command
		w.written.record(r.Written-r.Taken, 1)
		if r.FirstByte > r.Written {
			w.answered.record(r.FirstByte-r.Written, 1)
		}
	}
	if r.FirstByte > 0 {
		w.delivered.record(max(0, r.Done-r.FirstByte), 1)
	}
}

// Fill stores the results in l.
func (s *Stages) Fill(l *Library) {
	all := newWorkerStages()
	for _, w := range s.workers {
		all.taken.merge(w.taken)
		all.written.merge(w.written)
		all.answered.merge(w.answered)
		all.delivered.merge(w.delivered)
		all.shown += w.shown
		all.repeated += w.repeated
	}
	l.Taken = all.taken.latency()
	l.Written = all.written.latency()
	l.Answered = all.answered.latency()
	l.Delivered = all.delivered.latency()
	if all.shown > 0 {
		l.Repeated = &all.repeated
	}
}
