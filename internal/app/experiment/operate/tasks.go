package operate

import (
	"strconv"
	"time"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results/costs"
)

// ControlPlanes lists the control planes of the reference server: the ways in
// which its nodes agree on the owners of slots.
var ControlPlanes = []string{system.ControlGossip, system.ControlRaft, system.ControlPushed}

// task is something that an operator does with a cluster: as the events of a run,
// and as the commands that the operator would type.
type task struct {
	name, title string
	events      func(e *Experiment, s plane) []timeline.Event // their times count from the beginning of the task
	commands    func(w *script)
	moves       bool // the task moves slots
	restarts    bool // the task restarts all primaries, possibly with a different server version
	needsHeir   bool // a replica must take over
}

// What the tasks work on.
const (
	movedSlots      = 100
	lostNode        = 1
	restartDowntime = 500 * time.Millisecond // how long a server stays down during a restart
	restartSpacing  = 3 * time.Second        // between the steps of a restart
)

// setting is the change that the task configure makes.
var setting = []string{"CONFIG", "SET", "slowlog-max-len", "256"}

// downtime returns how long a lost node is left dead. By then a replica has taken
// over: gossip may need one and a half node timeouts, and an election.
func (e *Experiment) downtime() time.Duration { return e.Timeout*3/2 + 3*time.Second }

var createTask = task{title: costs.CreateCluster, commands: typeCreate}

// tasks lists the tasks in the order in which the operate command does them.
var tasks = []task{
	{
		name: "add", title: costs.AddNode, commands: typeAdd, moves: true,
		events: func(e *Experiment, _ plane) []timeline.Event {
			return []timeline.Event{
				{Kind: timeline.AddNode},
				{Kind: timeline.Migrate, Slots: int(slot.DefaultCount) / (e.Nodes + 1), To: strconv.Itoa(e.Nodes)},
			}
		},
	},
	{
		name: "remove", title: costs.RemoveNode, commands: typeRemove, moves: true,
		events: func(e *Experiment, _ plane) []timeline.Event {
			last := strconv.Itoa(e.Nodes - 1)
			return []timeline.Event{
				{Kind: timeline.Migrate, AllSlots: true, From: last, To: timeline.All},
				{Kind: timeline.RemoveNode, Node: last},
			}
		},
	},
	{
		name: "move", title: costs.MoveSlots, commands: typeMove, moves: true,
		events: func(*Experiment, plane) []timeline.Event {
			return []timeline.Event{{Kind: timeline.Migrate, Slots: movedSlots, From: "0", To: "1"}}
		},
	},
	{
		name: "configure", title: "change a setting everywhere", commands: typeConfigure,
		events: func(e *Experiment, _ plane) (events []timeline.Event) {
			for i := range e.Nodes {
				events = append(events, timeline.Event{Kind: timeline.Command, Node: strconv.Itoa(i), Run: setting})
			}
			return events
		},
	},
	{
		name: "restart", title: costs.RestartNodes, commands: typeRestart, restarts: true,
		events: func(e *Experiment, s plane) (events []timeline.Event) {
			for i := range e.Nodes {
				if s.takesOver(e.Replicas) {
					events = append(events, timeline.Event{Kind: timeline.Failover, Node: strconv.Itoa(i)})
				}
				events = append(events, timeline.Event{Kind: timeline.Kill, Node: strconv.Itoa(i), For: restartDowntime})
			}
			for i := range events {
				events[i].At = time.Duration(i) * restartSpacing
			}
			return events
		},
	},
	{
		name: "lose", title: costs.LoseNode, commands: typeLose,
		events: func(e *Experiment, _ plane) []timeline.Event {
			return []timeline.Event{{Kind: timeline.Kill, Node: strconv.Itoa(lostNode), For: e.downtime()}}
		},
	},
	{
		name: "replace", title: costs.ReplaceNode, commands: typeReplace, needsHeir: true,
		events: func(e *Experiment, _ plane) []timeline.Event {
			node := strconv.Itoa(lostNode)
			return []timeline.Event{{Kind: timeline.Kill, Node: node}, {At: e.downtime(), Kind: timeline.ReplaceNode, Node: node}}
		},
	},
}

// TaskNames returns the names of all tasks.
func TaskNames() []string { return lists.Map(tasks, func(t task) string { return t.name }) }

// operatorCommands returns the commands that an operator would type for a task.
func (e *Experiment) operatorCommands(t task, s plane) []string {
	w := e.newScript(s, func(index int) int { return firstPort + index })
	t.commands(w)
	return w.lines
}
