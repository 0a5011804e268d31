package tables

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// OperatorTask holds the cost of one administrative task, such as adding a node,
// on one system.
type OperatorTask struct {
	Target   string   `json:"target"`
	Control  string   `json:"control"` // how the nodes agree on the slots' owners: gossip, pushed or raft
	Product  string   `json:"product"`
	Task     string   `json:"task"`
	Commands []string `json:"commands"` // commands that an operator has to type
	// Seconds is how long it takes until all nodes agree and serve requests. It
	// leaves out KeptDown.
	Seconds     float64  `json:"seconds"`
	P99BeforeUS *float64 `json:"p99_before_us"` // null: fewer than 1000 samples
	P99DuringUS *float64 `json:"p99_during_us"`
	Requests    int64    `json:"requests"` // during the task
	Errors      int64    `json:"errors"`   // failed requests among them
	// Unavailable is the longest outage of any one slot. It is null if no node
	// was down.
	Unavailable *float64 `json:"unavailable_seconds"`
	Lost        int64    `json:"lost_writes"` // acknowledged writes that were lost
	Verdict     string   `json:"verdict"`
	Error       string   `json:"error,omitempty"`
	Strategy    string   `json:"strategy"`          // how slots moved: atomic or key-by-key; "": none did, but see Method
	KeptDown    float64  `json:"kept_down_seconds"` // the fixed time for which the run kept nodes down, in total
	TakenOver   bool     `json:"taken_over"`        // a replica took the slots of a dead node
	// P99DuringLowerBound is true if the p99 of a step fell among requests without a reply.
	P99DuringLowerBound bool `json:"p99_during_lower_bound,omitempty" csv:"-"`
}

// Fill sets the row's figures from the record of a run that carried out the
// task.
func (r *OperatorTask) Fill(rec *results.Record) {
	r.Product, r.Verdict, r.Error = rec.Target.Product+" "+rec.Target.Version, rec.Verdict.Status, rec.Partial
	if rec.Integrity != nil {
		r.Lost = rec.Integrity.Lost
	}
	for i := range rec.Events {
		e := &rec.Events[i]
		r.Error = cmp.Or(r.Error, eventFailure(e))
		r.addTime(e)
		r.Unavailable = larger(r.Unavailable, e.Unavailable)
		if e.Before != nil && i == 0 {
			r.P99BeforeUS = e.Before.P99US
		}
		if e.During != nil {
			r.Requests += e.During.Requests
			r.Errors += e.During.Errors
			r.P99DuringUS = larger(r.P99DuringUS, e.During.P99US)
			if p99 := e.During.P99US; p99 != nil && e.During.LowerBounds.Include(*p99) {
				r.P99DuringLowerBound = true
			}
		}
	}
}

// addTime adds the duration of an event, without the time that a killed node
// was left dead: that is the run's choice, and no cost of the system.
func (r *OperatorTask) addTime(e *results.Event) {
	seconds := e.Seconds
	if asked, err := timeline.Parse(e.Text); err == nil && asked.Kind == timeline.Kill {
		down := e.Seconds
		if asked.For > 0 {
			down = min(down, asked.For.Seconds())
		}
		seconds -= down
		r.KeptDown += down
		r.TakenOver = r.TakenOver || e.Successor != ""
	}
	r.Seconds += seconds
}

// eventFailure returns the reason why an event was not carried out, or "" if it
// was.
func eventFailure(e *results.Event) string {
	if e.Outcome == results.EventDone {
		return ""
	}
	return strings.TrimSuffix(e.Text+": "+e.Outcome+": "+e.Error, ": ")
}

// larger returns the larger of two figures. Either may be nil, which means that
// it is missing.
func larger(a, b *float64) *float64 {
	if a == nil || b != nil && *b > *a {
		return b
	}
	return a
}

// IdleCluster holds the costs of a cluster without load.
type IdleCluster struct {
	Target  string `json:"target"`
	Control string `json:"control"`
	Product string `json:"product"`
	Servers int    `json:"servers"`
	// MessagesPerSec is the rate of messages between the nodes, summed over all
	// nodes. It is null if the nodes do not count their messages.
	MessagesPerSec *float64 `json:"messages_per_sec"`
	CPUShare       *float64 `json:"cpu_share"`    // CPU use of all nodes together, as a share of one core; null: unknown
	MemoryBytes    *float64 `json:"memory_bytes"` // of one node; null: not known
	// BytesPerSec is the size of the messages of one second. It is null if the
	// nodes do not count bytes.
	BytesPerSec *float64 `json:"bytes_per_sec"`
}

// SlotCountCost holds the costs and the throughput of a cluster that divides its
// keys into a given number of slots.
type SlotCountCost struct {
	Target  string `json:"target"`
	Control string `json:"control"`
	Slots   int    `json:"slots"`
	// MemoryBytes is the mean memory use of a primary while it holds the run's
	// keys. It is null if unknown.
	MemoryBytes *float64 `json:"memory_bytes"`
	// MovedSeconds is the time until every node reports the new owner of a
	// slot.
	MovedSeconds float64 `json:"moved_seconds"`
	// Balance is the load of the busiest node divided by the mean, if the
	// slots are distributed as evenly as possible. It is 0 if it cannot be
	// computed.
	Balance   float64 `json:"balance"`
	OpsPerSec float64 `json:"ops_per_sec"` // in a closed loop
	Error     string  `json:"error,omitempty"`
	Strategy  string  `json:"strategy,omitempty"` // how the slot moved
}

// Fill sets the row's figures from the record of a run in which one slot moved.
func (r *SlotCountCost) Fill(rec *results.Record) {
	r.Error, r.OpsPerSec = rec.Partial, rec.Totals.OpsPerSec
	for i := range rec.Events {
		r.MovedSeconds += rec.Events[i].Seconds
		r.Error = cmp.Or(r.Error, eventFailure(&rec.Events[i]))
	}
	sum := 0.0
	for _, n := range rec.Nodes {
		if n.RSSBytes == nil {
			return
		}
		sum += float64(*n.RSSBytes)
	}
	if len(rec.Nodes) > 0 {
		sum /= float64(len(rec.Nodes))
		r.MemoryBytes = &sum
	}
}

// OperatingCosts compares what it costs to run different clusters, and to
// perform an operator's tasks on them.
type OperatingCosts struct {
	Idle  []IdleCluster  `json:"idle"`
	Tasks []OperatorTask `json:"tasks"`
	// SlotCounts compares clusters with different numbers of slots.
	SlotCounts []SlotCountCost `json:"slot_counts,omitempty"`
	// NodeTimeoutSeconds is the cluster-node-timeout of all systems; 0: not known.
	NodeTimeoutSeconds float64 `json:"node_timeout_seconds,omitempty"`
	// Notices holds what the runs of the tasks have noticed, and Warnings their texts.
	Notices  results.Notices `json:"notices"`
	Warnings []string        `json:"warnings,omitempty"`
}

// Document returns the costs as tables, and then the commands.
func (all *OperatingCosts) Document() *human.Document {
	tasks := human.NewTable("task", "system", "commands", "time", "p99 before", "during", "errors", "no service", "lost").Texts(1)
	costs := human.Section{Title: "What it takes to operate a cluster", Table: tasks, Notes: human.Say(
		"Time: until every node agrees and serves, without the time for which a node is kept down. " +
			"No service: the longest time without an answer from some slot. Lost: acknowledged writes that are gone.")}
	costs.Notes = append(costs.Notes, lists.Map(all.differences(), human.Item)...)
	mixed := slices.ContainsFunc(all.Tasks, func(r OperatorTask) bool { return r.Method() == "atomic" })
	commands := human.Section{Title: "The commands"}
	if all.NodeTimeoutSeconds > 0 { // earlier folders hold sketches, which cannot be typed
		commands.Notes = human.Say("Each line counts as one command, look-ups and waits too. Type a task into the shell " +
			"in which you have just created the cluster. The times are those of loadgen, which takes the same steps itself.")
	}
	last := ""
	for _, r := range all.Tasks {
		system, task := systemText(r.Target, r.Control), r.Task
		if task == last {
			task = ""
		}
		last = r.Task
		if r.Error != "" {
			costs.Notes = append(costs.Notes, human.Item(fmt.Sprintf("%s, %s: %s", r.Task, system, r.Error)).As(human.Bad))
		}
		if r.Product == "" {
			tasks.Add(task, system, human.None, human.None, human.None, human.None, human.None, human.None, human.None)
			continue
		}
		shown := system
		if mixed && r.Method() == "key-by-key" {
			shown += "*"
		}
		during := human.Optional(r.P99DuringUS, human.Micros)
		if r.P99DuringLowerBound {
			during = "≥" + during
		}
		tasks.Add(task, shown, human.Count(len(r.Commands)), human.Seconds(r.Seconds), human.Optional(r.P99BeforeUS, human.Micros), during,
			human.Count(r.Errors), human.Optional(r.Unavailable, human.Seconds), human.Count(r.Lost))
		commands.Drawing = append(commands.Drawing, fmt.Sprintf("# %s, %s", r.Task, system))
		commands.Drawing = append(append(commands.Drawing, r.Commands...), "")
	}
	idle := human.NewTable("system", "servers", "messages/s", "bytes/s", "CPU", "memory").Texts(0)
	for _, r := range all.Idle {
		idle.Add(systemText(r.Target, r.Control), human.Count(r.Servers), human.Optional(r.MessagesPerSec, human.Number),
			human.Optional(r.BytesPerSec, human.Bytes[float64]), human.Optional(r.CPUShare, human.Percent), human.Optional(r.MemoryBytes, human.Bytes[float64]))
	}
	doc := human.Document{Sections: []human.Section{costs, {Title: "While nobody uses it", Table: idle, Notes: human.Say(
		"Messages and bytes on the cluster bus, and CPU (of one core), are totals for all nodes. Memory is per node.")}}}
	if len(all.SlotCounts) > 0 {
		doc.Sections = append(doc.Sections, slotCountSection(all.SlotCounts))
	}
	doc.Sections = append(doc.Sections, commands)
	return &doc
}

// methodWords holds the words for each strategy of moving slots.
var methodWords = map[string]string{"atomic": "atomically", "key-by-key": "key by key"}

func slotCountSection(rows []SlotCountCost) human.Section {
	table := human.NewTable("system", "slots", "ops/s", "memory", "a slot moves in", "busiest node").Texts(0)
	s := human.Section{Title: "By the number of slots", Table: table, Notes: human.Say(
		"Requests in one short closed loop: noise can explain such differences. Memory of one node. A slot has moved when every node knows that. Busiest node: its load divided by the mean, with the best distribution of the slots.")}
	said := ""
	for _, r := range rows {
		system := systemText(r.Target, r.Control)
		if r.Error != "" {
			s.Notes = append(s.Notes, human.Item(fmt.Sprintf("%d slots, %s: %s", r.Slots, system, r.Error)).As(human.Bad))
			continue
		}
		if method := system + ": the slot moves " + methodWords[r.Strategy] + "."; r.Strategy != "" && method != said {
			s.Notes = append(s.Notes, human.Item(method))
			said = method
		}
		table.Add(system, human.Count(r.Slots), human.Number(r.OpsPerSec), human.Optional(r.MemoryBytes, human.Bytes[float64]), human.Seconds(r.MovedSeconds), fmt.Sprintf("%.3f", r.Balance))
	}
	return s
}

func systemText(target, control string) string {
	if strings.HasPrefix(target, "local:") { // these targets always use gossip
		return target
	}
	return target + ", " + control
}
