package preflight

import (
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// The constants for estimating how much memory a run needs on the servers.
const (
	memoryMargin    = 1.25     // safety factor; each part of the estimate is within 20% of what servers really need
	connectionBytes = 56 << 10 // buffers of one client connection on a node; measured: 38 to 55 KB
	queryBuffer     = 2        // the buffer of a request grows to this multiple of its size
	placedSamples   = 4096     // keys sampled per family to estimate its spread over the nodes
	leastKeyBytes   = 100      // no key counts for less in a Footprint
	tableEntryBytes = 8        // a place in a hash table of the keyspace; the table doubles when it is full
	endless         = 1e15     // a number of requests that no run reaches
)

// need is the memory, in bytes, that a run adds to a node: preloaded data,
// growth during the load, the clients' buffers, and the server's own hash tables and
// replication backlog.
type need struct{ preload, growth, buffers, server float64 }

func (n need) total() float64 { return memoryMargin * (n.preload + n.growth + n.buffers + n.server) }

// estimate computes the memory that a run needs on each node.
type estimate struct {
	footprints []workloads.Footprint
	shares     [][]float64 // of each footprint, by node
	preloads   bool
	writes     bool
	coversLoad bool // the footprints hold all that the load adds

	connections   float64 // to each node
	inFlight      float64 // requests on these connections
	requestBytes  float64 // mean sizes in the load
	replyBytes    float64
	preloading    float64            // bytes in the buffers during the preload
	fanOut        float64            // subscribers of one channel, each of which gets a copy of its messages
	keysInRequest float64            // at most
	preloaded     float64            // bytes that the preload sends
	before        []serverinfo.Stats // nil if the nodes are not started yet
	restored      []float64          // memory of the keys that a replay restores, by node; nil: none
	measured      []float64          // growth for each request that a slow start has found, by node
}

func newEstimate(r *Run, t *slot.Topology) *estimate {
	e := &estimate{
		preloads:      r.preloads(),
		keysInRequest: float64(mostKeys(r.Workload)),
		connections:   float64(r.Connections),
		inFlight:      float64(r.Connections * r.Pipeline),
		measured:      make([]float64, len(t.Nodes)),
	}
	r.Demand.estimate(e, r, t)
	return e
}

func (OfWorkload) estimate(e *estimate, r *Run, t *slot.Topology) {
	w := r.Workload
	e.coversLoad = w.GrowthKnown()
	e.footprints = w.Footprints()
	e.shares = lists.Map(e.footprints, func(f workloads.Footprint) []float64 { return sharesOf(w, f, t) })
	for i := range e.footprints {
		if f := &e.footprints[i]; r.FillMisses {
			most := float64(f.Keys)*f.KeyBytes - f.Preload
			f.Growth = append(f.Growth, workloads.Growth{PerRequest: f.KeyBytes, Most: most, Seconds: math.Inf(1)})
		}
	}
	e.replyBytes = w.ReplyBytes()
	var preloadBytes float64
	e.requestBytes, preloadBytes = w.RequestBytes()
	if requests, _, open := plannedLoad(r.Phases); !open {
		e.inFlight = min(e.inFlight, requests)
	}
	if e.preloads {
		connections := float64(min(int64(r.PreloadConnections), r.preloadRequests()))
		e.connections = max(e.connections, connections)
		e.preloading = connections * queryBuffer * preloadBytes
		e.preloaded = float64(r.preloadRequests()) * preloadBytes
	}
	if r.Listens {
		e.addReceivers(w.Receptions(), len(t.Nodes))
	}
}

// addReceivers adds the connections of subscribers and consumers.
func (e *estimate) addReceivers(receptions []request.Reception, nodes int) {
	subscribers := map[string]float64{}
	for _, reception := range receptions {
		for _, keys := range reception.Receivers {
			e.connections += min(1, float64(len(keys))/float64(nodes))
			for _, key := range keys {
				subscribers[key]++
				e.fanOut = max(e.fanOut, subscribers[key])
			}
		}
	}
}

// plannedLoad returns the requests and seconds of the phases whose length is known.
// open reports whether there are others.
func plannedLoad(phases []Phase) (requests, seconds float64, open bool) {
	for _, p := range phases {
		requests += p.Requests
		seconds += p.Seconds
		open = open || p.Requests == 0
	}
	return requests, seconds, open
}

// sharesOf returns the share of a footprint's keys that each node gets.
func sharesOf(w *workloads.Workload, f workloads.Footprint, t *slot.Topology) []float64 {
	keys := f.Samples
	if !w.HasCommands() {
		for i := int64(0); i < f.Keys; i += max(f.Keys/placedSamples, 1) {
			keys = append(keys, w.Key(f.First+i))
		}
	}
	shares := make([]float64, len(t.Nodes))
	slots := map[slot.Slot]bool{}
	for _, key := range keys {
		s := t.Count().Of(key)
		slots[s] = true
		if owner := t.Owner(s); owner >= 0 {
			shares[owner] += 1 / float64(len(keys))
		}
	}
	if w.HasCommands() && len(slots) > max(1, len(keys)/2) { // the few samples only show that the keys are spread
		for i := range shares {
			shares[i] = float64(t.Slots(i)) / float64(t.Count())
		}
	}
	return shares
}

// needs returns what the run needs on each node. requests and seconds are the size
// of the load that follows the preload.
func (e *estimate) needs(requests, seconds float64) []need {
	needs := make([]need, len(e.measured))
	newKeys := make([]float64, len(needs))
	for i, f := range e.footprints { // those of commands count a key twice, for its name and for its value
		growth := growthOf(f.Growth, requests, seconds)
		keys := min(requests*e.keysInRequest, growth/leastKeyBytes)
		if f.Samples != nil || !slices.ContainsFunc(f.Growth, func(g workloads.Growth) bool { return math.IsInf(g.Most, 1) }) {
			keys = min(keys, float64(f.Keys))
		}
		for node, share := range e.shares[i] {
			needs[node].growth += share * growth
			if e.preloads && f.Preload > 0 {
				needs[node].preload += share * f.Preload
				newKeys[node] += share * max(keys, min(float64(f.Keys), f.Preload/leastKeyBytes))
			} else {
				newKeys[node] += share * keys
			}
		}
	}
	for i, bytes := range e.restored {
		needs[i].preload = bytes
		newKeys[i] = bytes / leastKeyBytes
	}
	for i := range needs {
		needs[i].buffers = e.connections*connectionBytes + max(e.preloading, e.loadBuffers())
		if i < len(e.before) && e.writes {
			needs[i].server = tableGrowth(e.before[i], newKeys[i]) + min(float64(e.before[i].BacklogRoomBytes), e.preloaded+requests*e.requestBytes)
		}
	}
	return needs
}

// tableGrowth returns the memory of the larger hash tables that a node needs for its
// present keys, if some more make them double. It keeps the old tables for a while.
func tableGrowth(node serverinfo.Stats, newKeys float64) (bytes float64) {
	for _, keys := range []int64{node.Keys, node.Expiring} {
		if places := math.Exp2(math.Ceil(math.Log2(float64(keys)))); keys > 0 && newKeys > 0 && float64(keys)+newKeys >= places {
			bytes += 2 * places * tableEntryBytes
		}
	}
	return bytes
}

// loadBuffers returns the bytes of the requests and replies that are in flight to one
// node, if all of them wait there at once.
func (e *estimate) loadBuffers() float64 {
	return max(e.inFlight, min(e.inFlight, e.connections)*queryBuffer)*e.requestBytes + e.inFlight*(e.replyBytes+e.fanOut*e.requestBytes)
}

// growthOf returns how many bytes the operations add to a family of keys.
// Bounded growth is clamped to its bound. Unbounded growth is reduced by what
// other operations remove.
func growthOf(all []workloads.Growth, requests, seconds float64) float64 {
	var bounded, most, unbounded float64
	for _, g := range all {
		added := g.PerRequest * requests
		if seconds > g.Seconds {
			added *= g.Seconds / seconds // the oldest keys have expired by then
		}
		if math.IsInf(g.Most, 1) {
			unbounded += added
			continue
		}
		bounded += min(added, g.Most)
		most = max(most, g.Most)
	}
	return min(bounded, most) + max(0, unbounded)
}
