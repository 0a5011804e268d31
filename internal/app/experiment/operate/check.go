package operate

import (
	"os/exec"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/run/system"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// check returns an error if the options are invalid.
func (e *Experiment) check() error {
	switch {
	case e.Nodes < 3:
		return app.Usagef("--nodes %d: want 3 or more, so that the other nodes can replace a dead node", e.Nodes)
	case !(e.Rate > 0):
		return app.Usagef("--rate %g: want more than 0", e.Rate)
	}
	if err := system.CheckNodeTimeout(e.Timeout); err != nil {
		return err
	}
	for _, control := range e.Controls {
		if !slices.Contains(ControlPlanes, control) {
			return app.Usagef("--control %q: want %s", control, human.Enumerate(ControlPlanes, "or"))
		}
	}
	for _, name := range e.Tasks {
		if !slices.Contains(TaskNames(), name) {
			return app.Usagef("--tasks %q: want %s", name, human.Enumerate(TaskNames(), "or"))
		}
	}
	for _, t := range tasks {
		if len(e.planesFor(t)) == 0 && slices.Contains(e.Tasks, t.name) && !slices.Equal(e.Tasks, TaskNames()) {
			return app.Usagef("--tasks %s needs a replica that takes over: want --replicas 1 or more, and gossip or raft", t.name)
		}
	}
	for _, s := range e.planes() {
		t := e.cluster(s)
		if err := t.Check(); err != nil {
			return err
		}
		if !t.Product().Gossips {
			return app.Usagef("--target %q: want %s", t.Redacted(), system.Those(system.Gossips, "or"))
		}
	}
	if e.Upgrade != "" {
		if _, err := exec.LookPath(e.Upgrade); err != nil {
			return app.Usagef("--upgrade-to: %w", err)
		}
	}
	return e.checkSlotCounts()
}

// checkSlotCounts checks the values of --cluster-slots.
func (e *Experiment) checkSlotCounts() error {
	for _, n := range e.SlotCounts {
		if err := slot.Count(n).Validate(); err != nil {
			return app.Usagef("--cluster-slots: %w", err)
		}
	}
	if len(e.SlotCounts) > 0 && !slices.ContainsFunc(e.planes(), plane.hasConfigurableSlots) {
		return app.Usagef("--cluster-slots is for the built-in server with --control raft or pushed: other clusters have %d slots",
			slot.DefaultCount)
	}
	return nil
}
