package results

import "slotbench/internal/load/request"

// Library describes the client library that sent the load, and divides the time
// of its requests into parts. Each distribution contains only the requests for
// which the library reports the beginning and the end of the part.
type Library struct {
	Name       string         `json:"name"`    // of the driver
	Version    string         `json:"version"` // name and version of the library
	Runtime    string         `json:"runtime"` // version of its language's runtime
	Options    map[string]any `json:"options"` // given with --driver-option
	CPUSeconds *float64       `json:"cpu_seconds"`
	// CPUPerRequest is the CPU time of the driver for each request.
	CPUPerRequest *float64  `json:"cpu_us_per_request"`
	BusyShare     []float64 `json:"busy_share"` // of one CPU, by process

	Taken     Latency `json:"taken_us"`     // from the due time until the application called the library
	Written   Latency `json:"written_us"`   // from then until the library wrote the command
	Answered  Latency `json:"answered_us"`  // from then until the library read the reply
	Delivered Latency `json:"delivered_us"` // from then until the application had the reply

	Repeated *int64       `json:"repeated"` // number of times that it sent a command again; null if it does not report that
	Own      *LibraryCost `json:"own"`      // null: not measured
}

// LibraryCost holds the speed of a library with servers that do no work. The
// library, the driver and this machine limit it.
type LibraryCost struct {
	CeilingPerSec float64 `json:"ceiling_per_sec"` // closed loop
	RatePerSec    float64 `json:"rate_per_sec"`    // rate of the run, or the library's largest rate if that is lower
	P50US         float64 `json:"p50_us"`          // response time at this rate
	P99US         float64 `json:"p99_us"`
}

// Stages is a request sink that divides the time of a client library's requests
// into parts. It accepts requests from one worker.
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

// Fill writes the results into the record of a library.
func (s *Stages) Fill(l *Library) {
	l.Taken, l.Written, l.Answered, l.Delivered = s.taken.latency(), s.written.latency(), s.answered.latency(), s.delivered.latency()
	if s.shown > 0 {
		l.Repeated = &s.repeated
	}
}
