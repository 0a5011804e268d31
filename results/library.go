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
// into stages. Each worker records into its own part, and so takes no lock.
type Stages struct {
	byWorker []*stageTimes
}

// stageTimes holds the durations of the stages for some requests.
type stageTimes struct {
	taken, written, answered, delivered *coarseDist
	shown, repeated                     int64
}

func newStageTimes() *stageTimes {
	return &stageTimes{newCoarseDist(), newCoarseDist(), newCoarseDist(), newCoarseDist(), 0, 0}
}

// NewStages returns an empty sink for a number of workers.
func NewStages(workers int) *Stages {
	byWorker := make([]*stageTimes, max(1, workers))
	for i := range byWorker {
		byWorker[i] = newStageTimes()
	}
	return &Stages{byWorker}
}

// Record adds a request.
func (all *Stages) Record(worker int, r *request.Request) {
	s := all.byWorker[worker%len(all.byWorker)]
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

// Fill stores the results of all workers in l.
func (all *Stages) Fill(l *Library) {
	sum := newStageTimes()
	for _, one := range all.byWorker {
		sum.taken.merge(one.taken)
		sum.written.merge(one.written)
		sum.answered.merge(one.answered)
		sum.delivered.merge(one.delivered)
		sum.shown += one.shown
		sum.repeated += one.repeated
	}
	l.Taken = sum.taken.latency()
	l.Written = sum.written.latency()
	l.Answered = sum.answered.latency()
	l.Delivered = sum.delivered.latency()
	if sum.shown > 0 {
		l.Repeated = &sum.repeated
	}
}
