package operate

import (
	"strconv"
	"time"

	"slotbench/internal/load/timeline"
	"slotbench/internal/text/shell"
	"slotbench/results/costs"
)

// upgradeTask takes the place of the task restart if there is another binary. It upgrades all
// replicas, and then each primary after a failover, so that the new version serves every slot.
var upgradeTask = task{name: "restart", title: costs.UpgradeNodes, events: upgradeEvents, commands: typeUpgrade, restarts: true}

// upgradeCalm is the time between two steps of an upgrade, once the replicas are in sync.
const upgradeCalm = time.Second

func upgradeEvents(e *Experiment, s plane) (events []timeline.Event) {
	restart := func(node, replica int) timeline.Event {
		return timeline.Event{
			Next: true, Calm: upgradeCalm, Kind: timeline.Kill, Node: strconv.Itoa(node), Replica: replica,
			Term: true, For: restartDowntime, Binary: e.Upgrade,
		}
	}
	takesOver := s.takesOver(e.Replicas)
	for replica := 1; takesOver && replica <= e.Replicas; replica++ {
		for node := range e.Nodes {
			events = append(events, restart(node, replica))
		}
	}
	for node := range e.Nodes {
		if takesOver {
			events = append(events, timeline.Event{Next: true, Calm: upgradeCalm, Kind: timeline.Failover, Node: strconv.Itoa(node)})
		}
		events = append(events, restart(node, 0))
	}
	events[0].Calm = taskAt
	return events
}

func typeUpgrade(w *script) {
	w.program = shell.Word(w.upgrade)
	if w.takesOver() {
		for _, replica := range indices(w.primaries, w.joiner()) {
			w.stop(replica, "NOSAVE")
			w.startAgain(replica)
		}
	}
	typeRestart(w)
}
