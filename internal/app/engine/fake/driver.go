package fake

import (
	"bytes"
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

// Driver sends a load of GET, SET and DEL to a Cluster, with one worker. Unless it is Sharded, all
// nodes together serve one request of a load at a time, so the peak throughput is exactly 1/Service.
// Loads do not delay each other, and no request is redirected.
type Driver struct {
	Cluster   *Cluster
	Service   time.Duration
	CPU       time.Duration                    // that a node takes for a request; 0: Service
	RoundTrip time.Duration                    // delays each reply, but no other request
	Stall     func(at time.Time) time.Duration // returns how much longer a request takes whose turn comes then
	Fail      func(r *request.Request) string  // returns the error of a request, or ""
	Begins    func(load request.Load)          // called at the beginning of each phase
	Sharded   bool                             // each server has a queue of its own, and serves a request in Service
	Threaded  func(at time.Time) bool          // reports whether an I/O thread writes a reply; nil: never
	BusyShare float64                          // that it reports; 0: nearly idle
	Closed    int64                            // number of calls of Close

	timeout      time.Duration // 0: none
	replicaReads bool
}

// Workers returns 1.
func (d *Driver) Workers() int { return 1 }

// Close counts the call. Probes that share the driver may close it at the same time.
func (d *Driver) Close() error {
	atomic.AddInt64(&d.Closed, 1)
	return nil
}

// Quotes implements targets.Quoter.
func (d *Driver) Quotes() map[string]string {
	return map[string]string{"ERR": "ERR value is not an integer"}
}

// Nodes implements targets.NodeNamer. The replicas follow the primaries.
func (d *Driver) Nodes() (addrs []string) {
	c := d.Cluster
	c.Lock()
	defer c.Unlock()
	for _, node := range c.Owners.Nodes {
		addrs = append(addrs, node.Addr())
	}
	for _, replica := range c.replicas() {
		addrs = append(addrs, replica.Addr)
	}
	return addrs
}

// Run implements request.Driver.
func (d *Driver) Run(ctx context.Context, load request.Load) (request.Tally, error) {
	if err := load.Validate(); err != nil {
		return request.Tally{}, err
	}
	if d.Begins != nil {
		d.Begins(load)
	}
	d.Cluster.Lock()
	d.Cluster.note("load of %d streams", len(load.Streams))
	d.Cluster.Unlock()
	tally := newPhase(d, load).run(ctx)
	tally.BusyShare = []float64{cmp.Or(d.BusyShare, 0.1)}
	return tally, nil
}

// serverOf returns the index in Nodes of the server that answers a request. The caller has locked the cluster.
func (d *Driver) serverOf(r *request.Request) int16 {
	server := d.Cluster.Owners.Owner(r.Slot)
	if d.replicaReads && !r.Write {
		server += len(d.Cluster.Data)
	}
	return int16(server)
}

// serve applies a request to the cluster, or returns how long its slot is still blocked.
func (d *Driver) serve(r *request.Request) (blocked time.Duration) {
	c := d.Cluster
	c.Lock()
	defer c.Unlock()
	if until, ok := c.blockedUntil[r.Slot]; ok && time.Now().Before(until) {
		return time.Until(until)
	}
	owner := c.Owners.Owner(r.Slot)
	r.Node = d.serverOf(r)
	switch {
	case c.Dead[owner]:
		r.Err = targets.ClassRefused
		r.Node = -1
	case d.Fail != nil:
		r.Err = d.Fail(r)
	}
	r.Status = request.Failed
	if r.Err == "" {
		counters := c.countersOf(int(r.Node))
		counters.Commands++
		counters.SocketWrites++
		if d.Threaded != nil && d.Threaded(time.Now()) {
			counters.ThreadedWrites++
			counters.StartedThreads = c.IOThreads - 1
		}
		counters.CPU += cmp.Or(d.CPU, d.Service)
		r.Status = c.execute(r.Frame, c.Data[owner], counters)
	}
	return 0
}

// execute runs a command on the keys of a node.
func (c *Cluster) execute(frame []byte, held map[string]string, counters *serverinfo.Stats) request.Status {
	var reader resp.CommandReader
	words, _, err := reader.Next(frame, make([][]byte, 0, 3))
	if err != nil {
		panic(err)
	}
	key := string(words[1])
	_, exists := held[key]
	switch string(bytes.ToUpper(words[0])) {
	case "SET":
		if !exists || key != c.Stale {
			held[key] = string(words[2])
		}
	case "GET":
		if !exists {
			counters.Misses++
			return request.Miss
		}
		counters.Hits++
	case "LPUSH", "RPOP": // as on a list that never runs empty
		held[key] = ""
	case "DEL", "UNLINK":
		delete(held, key)
	default:
		panic("fake: unsupported command " + string(words[0]))
	}
	return request.OK
}
