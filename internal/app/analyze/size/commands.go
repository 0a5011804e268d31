package size

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// This file says how to test the answer on real servers.

// tested returns the cluster that the commands test: the chosen one, or the smallest
// if the chosen one is too small. It returns nil if none fits.
func (r *Report) tested() *Size {
	if r.Fits {
		return r.Size(r.chosen())
	}
	return r.Size(r.Nodes)
}

// Plan returns the moves that give a new cluster, whose slots are divided evenly, the
// slots of the answer. It returns nil if no cluster fits.
func (r *Report) Plan() *rebalance.Plan {
	size := r.tested()
	if size == nil {
		return nil
	}
	even := evenRanges(size.Nodes)
	plan := rebalance.NewPlan(even, size.owners)
	plan.Anchor(even)
	return plan
}

// maxNamedInputs is the number of inputs that a command spells out.
const maxNamedInputs = 4

// onInputs returns a command of analyze that reads the same keyset.
func (a *Assumptions) onInputs(command string, flags ...string) string {
	inputs := a.Arguments
	if len(inputs) > maxNamedInputs || slices.Contains(inputs, "-") {
		inputs = []string{"KEYSPACE"}
	}
	return "analyze " + command + " " + shell.Join(slices.Concat(inputs, a.Flags, flags))
}

// commands returns the commands that test the answer on a new cluster.
func (r *Report) commands(s *keyset.Summary) (commands []string) {
	const url = "redis://HOST:PORT"
	a, size := &r.Assumed, r.tested()
	if size == nil || r.covered != nil {
		return nil
	}
	if !size.FitsUnplanned {
		commands = []string{
			a.onInputs("size", a.OwnFlags...) + " --save-plan sized.json",
			"analyze balance " + url + " --plan sized.json --apply",
		}
	}
	fit := a.onInputs("fit")
	if a.Server != nil {
		fit += fmt.Sprintf(" --server %s-%s", strings.ToLower(a.Server.Product.String()), a.Server.Server)
	}
	if s.Measured == 0 && !s.HasModelledMemory() {
		fit += " --memory-sizes"
	}
	if share := a.Growth.Share; share > 0 {
		fit += fmt.Sprintf(" --keys %.0f", float64(s.Keys)*(1+share))
	}
	// The usual prefix of a run can add half to the memory of small keys.
	capacity := "loadgen capacity -w sized.yaml --target " + url + " --keep --key-prefix="
	if clients := r.testClients(); clients < usualClients {
		capacity += fmt.Sprint(" -c ", clients)
	}
	return append(commands, fit+" -o sized.yaml", capacity)
}

// The clients of loadgen, whose buffers count towards maxmemory.
const (
	usualClients = 50
	leastClients = 2     // an empty server is counted with room for them
	clientBytes  = 100e3 // with a request of the preload in its buffer
)

// testClients returns the number of clients for which the fullest node has room.
func (r *Report) testClients() int {
	return int(min(usualClients, leastClients+(r.LimitBytes-r.tested().UsedBytes)/clientBytes))
}

func (r *Report) testSection() human.Section {
	if len(r.Commands) == 0 {
		return human.Section{}
	}
	section := report.Commands("Test it on "+human.Counted(r.tested().Nodes, "such node"), r.Commands...)
	note := "The nodes must be empty. The keys stay there: they get no prefix, which would take memory."
	if r.testClients() < usualClients {
		note += " The buffers of more clients (-c) may not fit below maxmemory."
	}
	if room := r.tested().RoomToGrow; room < modelError {
		note += fmt.Sprintf(" The keys leave only %s to spare, and a workload can take %s more than they do: for the test, raise maxmemory by that much.",
			human.Percent(room), human.Percent(modelError))
	}
	section.Notes = human.Say(note)
	return section
}
