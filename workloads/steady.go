package workloads

import (
	"slices"

	"slotbench/internal/redis/keyspec"
)

// KeepsPreload reports whether the workload has a preload, and its load is known to neither
// add, grow, delete nor expire keys. One preload can then serve several loads.
func (w *Workload) KeepsPreload() bool {
	preloads := w.Preloaded() > 0 || len(w.PreloadStages()) > 0
	if !preloads || w.PreloadExpires() || w.Receives() || (w.HasCommands() && slices.ContainsFunc(w.stages, mayExpire)) {
		return false
	}
	allExist := !w.HasCommands() && w.Preloaded() == w.Keys()
	for _, pick := range w.load.picks {
		for r, call := range pick.calls() {
			sent := pick.share > 0 || pick.clients > 0
			if sent && r.write && (!allExist || r.insert || !call.keepsSize(pick.familyOf(call))) {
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

// keepsSize reports whether a command at most replaces preloaded values with others like them.
func (c *callProgram) keepsSize(f *family) bool {
	effects := formEffects(&requestProgram{calls: []*callProgram{c}})
	ownSizes := slices.ContainsFunc(slices.Concat(c.steps, c.group), func(s step) bool { return s.sizes != nil })
	if effects.Deletes || effects.Expires || c.otherKeys || ownSizes {
		return false
	}
	switch command := keyspec.Of(c.verb); command.Change {
	case keyspec.SetsString, keyspec.Counts, keyspec.SetsElement:
		return true
	case keyspec.AddsMembers:
		hasAll := f.shaping == nil && int64(f.elements.count.low) >= f.elements.universe
		return hasAll && (hasStep(c.steps, argElement) || hasStep(c.group, argElement))
	default:
		return !command.Writes()
	}
}
