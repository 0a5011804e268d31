package versus

import (
	"cmp"
	"slices"

	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/workloads"
)

// A default that applies to only some of the compared systems would itself be a difference between
// them. This file has the defaults that are therefore chosen for all at once.

// PresetKeys is the most keys that a preset has in a comparison or a sweep. It is small,
// because each launch must write them again.
const PresetKeys = 10_000

// ShrinkPresets gives each workload at most PresetKeys, unless the user has chosen its keys. What a
// workload file says holds, so beside one with more keys, the presets keep theirs too.
func ShrinkPresets(all []*run.Options) {
	isLargeFile := func(o *run.Options) bool {
		return o.Workload != "" && !slices.Contains(workloads.Names(), o.Workload) && hasManyKeys(o)
	}
	if slices.ContainsFunc(all, isLargeFile) {
		return
	}
	for _, o := range all {
		ShrinkWorkload(o)
	}
}

// ShareDefaultSlots makes equal ranges the default of all systems if one has --amplify, and so gets them.
func ShareDefaultSlots(all []*run.Options) {
	if !slices.ContainsFunc(all, func(o *run.Options) bool { return o.Replay.Amplify > 1 }) {
		return
	}
	for _, o := range all {
		o.IgnoresRecordedSlots = true
	}
}

// OptionsOf returns the options of sides, so that they can be changed.
func OptionsOf(sides []*Side) []*run.Options {
	return lists.Map(sides, func(side *Side) *run.Options { return &side.Options })
}

// ShrinkWorkload gives any workload at most PresetKeys, unless the user has chosen its keys.
func ShrinkWorkload(o *run.Options) {
	if hasManyKeys(o) {
		o.Keys = PresetKeys
		o.KeysAreDefault = true
	}
}

// hasManyKeys reports whether a run takes more than PresetKeys from its workload. One that cannot be
// read is left for the run to report.
func hasManyKeys(o *run.Options) bool {
	if o.Keys != 0 || o.Replays() {
		return false
	}
	spec, err := workloads.Load(cmp.Or(o.Workload, workloads.Default))
	return err == nil && spec.Keys > PresetKeys
}
