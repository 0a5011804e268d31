package fake

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
)

// Driver sends a load to a Cluster. It has one worker, and every
// request takes d.Service. In a closed loop, each connection sends one request
// at a time.
type Driver struct {
	Cluster   *Cluster
	Service   time.Duration
	Fail      func(r *request.Request) string // returns the error of a request, or ""
	Begins    func(load request.Load)         // called at the beginning of each phase
	Closed    int                             // number of calls of Close
	Stall     func() time.Duration            // returns how much longer the next request takes
	BusyShare float64                         // that it reports; 0: nearly idle
}

// Workers returns 1.
func (d *Driver) Workers() int { return 1 }

// Close counts the call.
func (d *Driver) Close() error { d.Closed++; return nil }

// Quotes implements targets.Quoter.
func (d *Driver) Quotes() map[string]string {
	return map[string]string{"ERR": "ERR value is not an integer"}
}

// serve applies a request to the fake cluster.
func (d *Driver) serve(r *request.Request) {
	c := d.Cluster
	c.Lock()
	defer c.Unlock()
	r.Status, r.Node, r.Err = request.OK, int16(c.Owners.Owner(r.Slot)), ""
	if c.Dead[int(r.Node)] {
		r.Status, r.Err, r.Node = request.Failed, targets.ClassRefused, -1
		return
	}
	if d.Fail != nil {
		if word := d.Fail(r); word != "" {
			r.Status, r.Err = request.Failed, word
			return
		}
	}
	var reader resp.CommandReader
	words, _, err := reader.Next(r.Frame, nil)
	if err != nil {
		panic(err)
	}
	held := c.Data[r.Node]
	key := string(words[1])
	switch string(bytes.ToUpper(words[0])) {
	case "SET":
		held[key] = string(words[2])
	case "GET":
		if _, ok := held[key]; !ok {
			r.Status = request.Miss
		}
	case "DEL", "UNLINK":
		delete(held, key)
	default:
		panic("Driver: unsupported command " + string(words[0]))
	}
}

// Run implements request.Driver.
func (d *Driver) Run(ctx context.Context, load request.Load) (request.Tally, error) {
	if d.Begins != nil {
		d.Begins(load)
	}
	d.Cluster.Lock()
	d.Cluster.note("load of %d streams", len(load.Streams))
	d.Cluster.Unlock()
	f := &phase{Driver: d, ctx: ctx, load: load, start: time.Now(), tally: request.Tally{BusyShare: []float64{cmp.Or(d.BusyShare, 0.1)}}}
	if !load.Start.IsZero() {
		f.start = load.Start
	}
	if load.Streams[0].Schedule == nil {
		f.closedLoop()
	} else {
		f.openLoop()
	}
	if ctx.Err() != nil {
		f.tally.Aborted = context.Cause(ctx).Error()
	}
	f.tally.DrainEnd = f.now()
	return f.tally, nil
}

type phase struct {
	*Driver
	ctx   context.Context
	load  request.Load
	start time.Time
	tally request.Tally
}

func (f *phase) now() int64 { return int64(time.Since(f.start)) + 1 }

func (f *phase) over(at int64) bool {
	return f.ctx.Err() != nil || f.load.Nanos > 0 && at >= f.load.Nanos ||
		f.load.Requests > 0 && f.tally.Sent >= f.load.Requests
}

func (f *phase) finish(r *request.Request, due int64) {
	r.Due, r.Ready, r.Written = due, due, max(due, f.now())
	if f.Stall != nil {
		time.Sleep(f.Stall())
	}
	time.Sleep(f.Service)
	f.serve(r)
	r.FirstByte, r.Done = f.now(), f.now()
	f.tally.Sent++
	f.tally.End = due
	f.load.Sink.Record(0, r)
}

func (f *phase) closedLoop() {
	var r request.Request
	for live := slices.Clone(f.load.Streams); len(live) > 0 && !f.over(f.now()); {
		for i := 0; i < len(live) && !f.over(f.now()); i++ {
			if !live[i].Source.Next(&r) {
				live = slices.Delete(live, i, i+1)
				continue
			}
			if len(r.Frame) == 0 { // no request is due yet
				time.Sleep(f.Service)
				continue
			}
			f.finish(&r, f.now())
		}
	}
}

func (f *phase) openLoop() {
	due := make([]int64, len(f.load.Streams))
	for i, s := range f.load.Streams {
		due[i] = s.Schedule.Next()
	}
	var r request.Request
	for {
		i := slices.Index(due, slices.Min(due))
		if f.over(due[i]) || due[i] == math.MaxInt64 {
			return
		}
		if !f.sleepUntil(due[i]) {
			return
		}
		if !f.load.Streams[i].Source.Next(&r) {
			due[i] = math.MaxInt64 // the stream has ended
			continue
		}
		if len(r.Frame) == 0 { // no request is due yet
			due[i] = f.load.Streams[i].Schedule.Next()
			continue
		}
		f.finish(&r, due[i])
		due[i] = f.load.Streams[i].Schedule.Next()
	}
}

// nap is how long the driver may take to notice a canceled context.
const nap = time.Millisecond

// sleepUntil sleeps until the given offset from the start of the phase. It
// returns false if the context ends first. It polls, because thousands of
// timers in a select inside a synctest bubble sometimes crash the race detector
// of Go 1.26.
func (f *phase) sleepUntil(at int64) bool {
	for left := at - f.now(); left > 0 && f.ctx.Err() == nil; left = at - f.now() {
		time.Sleep(min(time.Duration(left), nap))
	}
	return f.ctx.Err() == nil
}
