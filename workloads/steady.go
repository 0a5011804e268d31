package workloads

import (
	"slices"
	"time"

	"slotbench/internal/redis/keyspec"
)

// KeepsPreload reports whether the workload has a preload, and its load is known to neither
// add, grow, delete nor expire keys. One preload can then serve several loads.
func (w *Workload) KeepsPreload() bool {
	return !w.PreloadExpires() && w.onlyOverwrites(forever)
}

// KeepsSizes is like KeepsPreload, but allows keys to have a time to live.
func (w *Workload) KeepsSizes() bool { return w.onlyOverwrites(0) }

// FindsAllKeys reports whether the load reads only keys that the preload has written, and
// neither deletes them nor lets them expire. A miss then shows that something else has removed a key.
func (w *Workload) FindsAllKeys() bool {
	preloadsAll := w.Preloaded() > 0 && w.Preloaded() == w.Keys()
	if !preloadsAll || w.PreloadExpires() || w.statesMisses() {
		return false
	}
	for i, op := range w.Ops() {
		effects := w.Effects(i)
		namesOtherKeys := op.Insert || op.OtherKeys || effects.Hidden
		if op.Weight > 0 && (namesOtherKeys || effects.Deletes || effects.Expires) {
			return false
		}
	}
	return true
}

// Among a million keys with a TTL of a day, a few are always about to expire. So a family counts as
// whole if at most one key in a thousand is missing, which moves a hit ratio by a tenth of a point.
const (
	negligibleShare = 0.001
	wholeSamples    = 10_000
)

// StillPreloaded reports whether the keys of [Workload.PreloadFor] at one rate can serve a load at
// another, some time after that preload began: the load only overwrites keys, none has expired,
// and the new rate leaves as many alive.
func (w *Workload) StillPreloaded(preloadPerSec, ratePerSec float64, age time.Duration) bool {
	if !w.onlyOverwrites(age) {
		return false
	}
	for i := range w.families {
		f := &w.families[i]
		if f.shaping.expires() && f.shaping.ttl.low <= age {
			return false
		}
		if f.lives == nil {
			continue
		}
		if !w.outlives(f, preloadPerSec, max(age, expiredLife)) || !w.outlives(f, ratePerSec, expiredLife) {
			return false
		}
	}
	return true
}

// outlives reports whether a family with lives is whole at some time after a preload for a rate.
func (w *Workload) outlives(f *family, ratePerSec float64, age time.Duration) bool {
	var expired int64
	for n, count := range sampleOf(f.keys, wholeSamples) {
		if w.preloadedLife(f, n, ratePerSec) <= age {
			expired += count
		}
	}
	return float64(expired) <= negligibleShare*float64(f.keys)
}

// onlyOverwrites reports whether the workload has a preload, and its load is known to neither add,
// grow nor delete keys, nor to set a TTL that ends within some time.
func (w *Workload) onlyOverwrites(within time.Duration) bool {
	preloads := w.Preloaded() > 0 || len(w.PreloadStages()) > 0
	if !preloads || w.Receives() || (w.HasCommands() && slices.ContainsFunc(w.stages, mayExpire)) {
		return false
	}
	allExist := !w.HasCommands() && w.Preloaded() == w.Keys()
	for _, pick := range w.load.picks {
		for r, call := range pick.calls() {
			sent := pick.share > 0 || pick.clients > 0
			if sent && r.write && (!allExist || r.insert || !call.keepsSize(pick.familyOf(call))) {
				return false
			}
			if sent && r.write && call.expiresWithin(within) {
				return false
			}
			if sent && w.fills(r) && (!allExist || call.misses > 0) {
				return false
			}
		}
	}
	return true
}

// mayExpire reports whether a program may give keys a time to live.
func mayExpire(p *program) bool {
	return slices.ContainsFunc(p.picks, func(p pick) bool { return formEffects(p.request).Expires })
}

// expiresWithin reports whether a command may set a TTL that ends within some time.
func (c *callProgram) expiresWithin(span time.Duration) bool {
	if ttl := c.keyTTL(); ttl != nil {
		return ttl.low <= span
	}
	return formEffects(&requestProgram{calls: []*callProgram{c}}).Expires
}

// keepsSize reports whether a command at most replaces preloaded values with others like them.
func (c *callProgram) keepsSize(f *family) bool {
	effects := formEffects(&requestProgram{calls: []*callProgram{c}})
	ownSizes := slices.ContainsFunc(slices.Concat(c.steps, c.group), func(s step) bool { return s.sizes != nil })
	if effects.Deletes || c.otherKeys || ownSizes {
		return false
	}
	switch command := keyspec.Of(c.verb); command.Change {
	case keyspec.SetsString, keyspec.Counts, keyspec.SetsElement, keyspec.SetsTTL:
		return true
	case keyspec.AddsMembers:
		hasAll := f.shaping == nil && int64(f.elements.count.low) >= f.elements.universe
		return hasAll && (hasStep(c.steps, argElement) || hasStep(c.group, argElement))
	default:
		return !command.Writes() || c.verb == "GETEX"
	}
}
