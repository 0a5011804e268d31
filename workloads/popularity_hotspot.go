package workloads

import "math"

func init() { implementations[Hotspot] = implementation{build: newHotspot} }

// hotspot gives a share of the requests to a share of the keys, as YCSB does. The hot
// keys are equally popular, and so are the others.
type hotspot struct {
	ranking
	hotKeys     uint64  // 0 < hotKeys < keys
	hotRequests float64 // share of the requests that the hot keys get
}

func newHotspot(spec distributionSpec) distribution {
	hotKeys := max(int64(math.Round(spec.parameter("data")*float64(spec.keys))), 1)
	if hotKeys >= spec.keys {
		return newUniform(spec) // all keys are hot
	}
	return &hotspot{
		ranking:     newRanking(spec),
		hotKeys:     uint64(hotKeys),
		hotRequests: spec.parameter("requests"),
	}
}

func (h *hotspot) draw(r *random, _ *cursor, _, _ int64) int64 {
	if r.unit() < h.hotRequests {
		return h.keyAtRank(r.below(h.hotKeys))
	}
	return h.keyAtRank(h.hotKeys + r.below(h.keys-h.hotKeys))
}

func (h *hotspot) weights() []float64 {
	return h.weightsByKey(func(rank uint64) float64 { return h.weightOfRanks(rank+1, rank+1) })
}

func (h *hotspot) weightOfRanks(first, last uint64) float64 {
	hot := float64(min(last, h.hotKeys)) - float64(min(first-1, h.hotKeys))
	cold := float64(last-first+1) - hot
	return hot*h.hotRequests/float64(h.hotKeys) + cold*(1-h.hotRequests)/float64(h.keys-h.hotKeys)
}
