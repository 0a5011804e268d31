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
// into stages. It accepts requests from one worker.
type Stages struct {
	taken, written, answered, delivered *coarseDist
	shown, repeated                     int64
}

// NewStages returns an empty sink.
func NewStages() *Stages {
	return &Stages{newCoarseDist(), newCoarseDist(), newCoarseDist(), newCoarseDist(), 0, 0}
}

// Record adds a request.
func (s *Stages) Record(_ int, r *request.Request) {
	if r.Sent > 0 {
		s.shown++
		s.repeated += int64(r.Sent) - 1
	}
	if r.Taken == 0 || !r.Status.Succeeded() {
		return
	}
	s.taken.record(max(0, r.Taken-r.Due), 1)
	if r.Written > r.Taken { // otherwise the library does not report when it wrote the command
		s.written.record(r.Written-r.Taken, 1)
		if r.FirstByte > r.Written {
			s.answered.record(r.FirstByte-r.Written, 1)
		}
	}
	if r.FirstByte > 0 {
		s.delivered.record(max(0, r.Done-r.FirstByte), 1)
	}
}

// Fill stores the results in l.
func (s *Stages) Fill(l *Library) {
	l.Taken, l.Written, l.Answered, l.Delivered = s.taken.latency(), s.written.latency(), s.answered.latency(), s.delivered.latency()
	if s.shown > 0 {
		l.Repeated = &s.repeated
	}
}

// StagesByWorker is like Stages for several workers. It has one element for each.
type StagesByWorker []*Stages

// NewStagesFor returns an empty sink for a number of workers.
func NewStagesFor(workers int) StagesByWorker {
	all := make(StagesByWorker, max(1, workers))
	for i := range all {
		all[i] = NewStages()
	}
	return all
}

// Record adds a request.
func (s StagesByWorker) Record(worker int, r *request.Request) { s[worker%len(s)].Record(worker, r) }

// Fill stores the results of all workers in l.
func (s StagesByWorker) Fill(l *Library) {
	sum := NewStages()
	for _, one := range s {
		sum.taken.merge(one.taken)
		sum.written.merge(one.written)
		sum.answered.merge(one.answered)
		sum.delivered.merge(one.delivered)
		sum.shown += one.shown
		sum.repeated += one.repeated
	}
	sum.Fill(l)
}
