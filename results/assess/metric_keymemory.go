package assess

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// IdleGrowthBytes is about how much a server grows under load without any key.
const IdleGrowthBytes = 800e3

// memoryPerKey returns the memory that the nodes gained, divided by the keys that
// they gained. That leaves out the memory of the empty processes.
func memoryPerKey(r *results.Record) (float64, bool) {
	if !KnowsGrowth(r) {
		return wholeMemoryPerKey(r)
	}
	sum, known := keyGrowth(r)
	if !known || sum.Keys <= 0 || sum.Bytes <= 0 || drownedInBuffers(r, sum.Bytes) {
		return 0, false
	}
	return float64(sum.Bytes) / float64(sum.Keys), true
}

// keyGrowth returns what all nodes gained with the keys of a run: in its preload if that
// is known, and otherwise up to its end.
func keyGrowth(r *results.Record) (sum results.Growth, known bool) {
	if KnowsPreloadGrowth(r) {
		return preloadGrowth(r)
	}
	return sumOfGrowth(r.Nodes, func(n results.Node) *results.Growth { return n.Growth })
}

func preloadGrowth(r *results.Record) (sum results.Growth, known bool) {
	atStart := lists.Where(r.Nodes, func(n results.Node) bool { return !n.Joined })
	return sumOfGrowth(atStart, func(n results.Node) *results.Growth { return n.PreloadGrowth })
}

func sumOfGrowth(nodes []results.Node, of func(results.Node) *results.Growth) (sum results.Growth, known bool) {
	for _, node := range nodes {
		own := of(node)
		if own == nil {
			return results.Growth{}, false
		}
		sum.Keys += own.Keys
		sum.Bytes += own.Bytes
	}
	return sum, len(nodes) > 0
}

// KnowsPreloadGrowth reports whether the memory per key of a run is that of its preload, and so
// includes no buffers of the load's clients.
func KnowsPreloadGrowth(r *results.Record) bool {
	sum, known := preloadGrowth(r)
	return known && sum.Keys > 0
}

// WithoutPreloadGrowth returns a copy of a run whose memory per key is its growth up to the end. Every run has
// that, so it compares with runs that lack the other: those of client libraries and agents, for example.
func WithoutPreloadGrowth(r *results.Record) *results.Record {
	whole := *r
	whole.Nodes = slices.Clone(r.Nodes)
	for i := range whole.Nodes {
		whole.Nodes[i].PreloadGrowth = nil
	}
	return &whole
}

// MixKeyMemoryMethods reports whether only some runs know the growth across their preload.
func MixKeyMemoryMethods(runs []*results.Record) bool {
	known := len(lists.Where(runs, KnowsPreloadGrowth))
	return 0 < known && known < len(runs)
}

// drownedInBuffers reports whether over a quarter of the memory that the nodes gained
// may be the buffers of the run's connections. An attached server counts these in
// full, and commands may leave few keys for many clients.
func drownedInBuffers(r *results.Record, gained int64) bool {
	const connectionBytes = 20 << 10 // the least that Redis and Valkey allocate
	_, commands := r.Config.Workload["commands"]
	connections := r.Config.Connections
	switch {
	case r.Target.Launched && !commands:
		return false
	case KnowsPreloadGrowth(r) && !r.Target.Launched:
		return false
	case KnowsPreloadGrowth(r): // resident memory keeps the buffers of the preload itself
		connections = min(connections, preloadConnections)
	}
	return 4*int64(connections*len(r.Nodes))*connectionBytes > gained
}

// preloadConnections is the most connections that a preload opens to a node.
const preloadConnections = 16

// KnowsGrowth reports whether a record says what its nodes gained.
func KnowsGrowth(r *results.Record) bool {
	return slices.ContainsFunc(r.Nodes, func(n results.Node) bool { return n.Growth != nil })
}

// KeyBytesPerNode returns the memory that the mean node gained with the keys of a run, or 0 if that is unknown.
func KeyBytesPerNode(r *results.Record) float64 {
	sum, _ := keyGrowth(r)
	return float64(sum.Bytes) / float64(max(1, len(r.Nodes)))
}

// KnowsKeyMemory reports whether a run's keys make up most of what its nodes have gained.
func KnowsKeyMemory(r *results.Record) bool {
	_, known := memoryPerKey(r)
	return known && KeyBytesPerNode(r) > 3*IdleGrowthBytes
}

// wholeMemoryPerKey returns the resident memory divided by the number of keys at
// the end of the run.
func wholeMemoryPerKey(r *results.Record) (float64, bool) {
	bytes, ok := memory(r)
	var keys int64
	for _, node := range r.Nodes {
		if node.Keys < 0 {
			return 0, false
		}
		keys += node.Keys
	}
	if !ok || keys == 0 {
		return 0, false
	}
	return bytes / float64(keys), true
}
