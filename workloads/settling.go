package workloads

import (
	"fmt"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// A preload writes all keys, unless it simulates their lives. A load that deletes keys, or lets them
// expire, then begins with more hits than it has in the long run. This file tells when that is so.
// Its estimates only decide whether to say so; they correct no figure.

const (
	// settlingWritesPerKey leaves e^-3, or 5 %, of equally popular keys as the preload wrote them.
	settlingWritesPerKey = 3
	// notableFall is the least fall of the hit ratio that is worth a remark. Keys stay below it
	// if they are written five times within their TTL.
	notableFall = 0.01
)

// Start describes how a measurement began.
type Start struct {
	PreloadPerSec  float64       // the rate that [Workload.PreloadFor] was given
	Warmup         time.Duration // of all loads between the preload and the measurement
	WarmupRequests int64
}

// WhyUnsettled says why the hit ratio of a measurement at some rate is likely above that of a lasting
// load, or returns "". A workload that declares or publishes its misses is meant as it is preloaded.
func (w *Workload) WhyUnsettled(start Start, ratePerSec float64) string {
	if w.spec.StartEmpty || w.statesMisses() {
		return ""
	}
	var reads, deleted, expired float64
	var longest time.Duration
	for _, t := range w.turnovers() {
		reads += t.reads
		if !t.preloaded || t.reads == 0 {
			continue
		}
		deleted += t.reads * t.fallByDeletes(start.WarmupRequests)
		if t.family.simulated(start.PreloadPerSec) {
			continue
		}
		fall, ttl := t.fallByExpiry(start.Warmup, ratePerSec)
		expired += t.reads * fall
		if fall > notableFall {
			longest = max(longest, ttl)
		}
	}
	switch {
	case deleted+expired <= notableFall*reads:
		return ""
	case deleted >= expired || longest == 0:
		return fmt.Sprintf("the load deletes keys, and the warm-up sent under %d writes a key", settlingWritesPerKey)
	}
	return "the warm-up was shorter than the TTL of " + human.Seconds(longest.Seconds())
}

// statesMisses reports whether the workload has its share of misses from its author or its source.
func (w *Workload) statesMisses() bool {
	for _, r := range w.load.requests {
		if slices.ContainsFunc(r.calls, func(c *callProgram) bool { return c.misses > 0 }) {
			return true
		}
	}
	published := w.spec.Published != nil && w.spec.Published.Misses != nil
	return published || w.spec.Original != nil
}

// fallByDeletes estimates the share of the reads that deletions will make miss.
func (t *turnover) fallByDeletes(warmupRequests int64) float64 {
	writes := t.creates + t.deletes
	if t.deletes == 0 || writes*float64(warmupRequests) >= settlingWritesPerKey*t.keys {
		return 0
	}
	return t.deletes / writes
}

// fallByExpiry estimates the share of the reads that will miss by the TTLs which outlast the
// warm-up. It also returns the longest of those.
func (t *turnover) fallByExpiry(warmup time.Duration, ratePerSec float64) (fall float64, longest time.Duration) {
	ttls := t.loadTTLs
	if !slices.ContainsFunc(ttls, func(ttl weightedTTL) bool { return ttl.high > 0 }) {
		ttls = t.preloadTTLs
	}
	total := lists.SumOf(ttls, func(ttl weightedTTL) float64 { return ttl.weight })
	var shares []float64
	for _, ttl := range ttls {
		if ttl.high <= warmup || ttl.weight == 0 {
			continue
		}
		if shares == nil {
			shares = t.keyShares()
		}
		requests := ratePerSec * (ttl.low + ttl.high).Seconds() / 2
		fall += ttl.weight / total * t.expiredReads(shares, requests)
		longest = max(longest, ttl.high)
	}
	return fall, longest
}

// keyShares returns the popularity of each key, or nil if all count as equally popular.
func (t *turnover) keyShares() []float64 {
	isEven := t.popularity.distribution == nil || t.popularity.isUniform()
	if isEven || t.keys != float64(t.popularity.keys) || t.keys > maxWeighedKeys {
		return nil
	}
	return t.family.hot.addTo(t.popularity.probabilities())
}

// expiredReads returns the share of the reads whose key has expired, if the load sends so many
// requests within a TTL.
func (t *turnover) expiredReads(shares []float64, requests float64) (share float64) {
	if shares == nil {
		return t.expiredTime(requests / t.keys)
	}
	for n, count := range sampleOf(int64(len(shares)), lifeSamples) {
		share += float64(count) * shares[n] * t.expiredTime(requests*shares[n])
	}
	return min(1, share)
}

// expiredTime returns the share of the time for which a key is missing. requests is its share of
// those within a TTL. The key lives until a whole TTL passes without a renewal, and is then missing
// until a write creates it. Both come at random times.
func (t *turnover) expiredTime(requests float64) float64 {
	lifeInTTLs := 1.0
	if renewals := requests * t.renews; renewals > 0 {
		lifeInTTLs = math.Expm1(renewals) / renewals
	}
	creations := requests * max(t.creates, t.renews) // a key that is renewed in time needs none
	return 1 / (1 + creations*lifeInTTLs)
}
