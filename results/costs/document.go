package costs

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results/tables"
)

// Document returns the costs as tables, and then the commands.
func (all *OperatingCosts) Document() *human.Document {
	var failures notice.List
	var subjects []string
	for _, r := range all.Tasks {
		failures.Add(r.failure()...)
		subjects = append(subjects, tables.Subject(r.Target, r.Product))
	}
	for _, r := range all.SlotCounts {
		failures.Add(tables.Failure(fmt.Sprintf("%d slots, %s", r.Slots, systemText(r.Target, r.Control)), r.Error)...)
	}
	return &human.Document{
		Origin:   human.Origin{Subject: tables.Distinct(subjects), Time: all.Started, Version: all.Tool},
		Sections: []human.Section{all.tasksSection(), idleSection(all.Idle), slotCountSection(all.SlotCounts), all.commandsSection()},
		Notices:  tables.Renewed(failures, all.Notices),
	}
}

func (r *OperatorTask) failure() notice.List { return tables.Failure(r.Task+", "+r.System(), r.Error) }

func (all *OperatingCosts) tasksSection() human.Section {
	t := human.NewTable("task", "system", "commands", "time", "p99 before", "during", "errors", "no service", "lost").Texts(1).Named(human.Summary)
	mixed := slices.ContainsFunc(all.Tasks, func(r OperatorTask) bool { return r.Strategy == "atomic" })
	for i, r := range all.Tasks {
		task := tables.SystemCell(r.Task, all.Started, r.Target, r.Product, all.Tool) // its systems are local
		if i > 0 && r.Task == all.Tasks[i-1].Task {
			task.Text = ""
		}
		system := human.Shown(r.System()).With("control", r.Control).With("task", r.Task).With("method", r.Strategy)
		if mixed && r.Strategy == "key-by-key" {
			system.Text += "*"
		}
		cells := append([]human.Cell{task, system}, tables.CellsIf(r.Product != "",
			human.Value("commands", len(r.Commands), human.Count), human.Value("duration_s", r.Seconds, human.Seconds),
			human.OptionalValue("p99_before_us", r.P99BeforeUS, human.Micros),
			tables.DuringCell(r.P99DuringUS, r.P99DuringLowerBound).With("requests", r.Requests),
			human.Value("errors", r.Errors, human.Count), human.OptionalValue("downtime_s", r.Unavailable, human.Seconds))...)
		lost := human.OptionalValue("lost_writes", tables.If(r.Product != "", r.Lost), human.Count)
		t.Put(append(cells, tables.WithNotices(lost.With("verdict", r.Verdict), notice.Merge(r.failure(), all.Notices)))...)
	}
	legend := human.Say("Time: until every node agrees and serves, without the time for which a node is kept down. " +
		"No service: the longest time without an answer from some slot. Lost: acknowledged writes that are gone.")
	return human.Section{ID: tables.HeadlineID, Title: "What it takes to operate a cluster", Table: t, Notes: append(legend, lists.Map(all.differences(), human.Item)...)}
}

func (all *OperatingCosts) commandsSection() human.Section {
	s := human.Section{Title: "The commands"}
	if all.NodeTimeoutSeconds > 0 { // earlier folders hold sketches, which cannot be typed
		s.Notes = human.Say("Each line counts as one command, look-ups and waits too. Type a task into the shell " +
			"in which you have just created the cluster. The times are those of loadgen, which takes the same steps itself. " +
			"Its Redis and Valkey servers have repl-diskless-sync-delay 0; by default, each new replica waits 5 s.")
	}
	for _, r := range all.Tasks {
		if r.Product != "" {
			s.Drawing = slices.Concat(s.Drawing, []string{fmt.Sprintf("# %s, %s", r.Task, r.System())}, r.Commands, []string{""})
		}
	}
	return s
}

// PlaneCell returns the cell of a target with its control plane.
func PlaneCell(target, control string) human.Cell {
	return human.Shown(systemText(target, control)).With("target", target).With("control", control)
}

func idleSection(rows []IdleCluster) human.Section {
	t := human.NewTable("system", "servers", "messages/s", "bytes/s", "CPU", "memory").Named("idle")
	for _, r := range rows {
		t.Put(PlaneCell(r.Target, r.Control), human.Value("nodes", r.Servers, human.Count),
			human.OptionalValue("messages_per_s", r.MessagesPerSec, human.Number), human.OptionalValue("traffic_bytes_per_s", r.BytesPerSec, human.Bytes),
			human.OptionalValue("cpu_share", r.CPUShare, human.Percent), human.OptionalValue("memory_bytes", r.MemoryBytes, human.Bytes))
	}
	return human.Section{Title: "While nobody uses it", Table: t, Notes: human.Say(
		"Messages and bytes on the cluster bus, and CPU (of one core), are totals for all nodes. Memory is per node.")}
}

func slotCountSection(rows []SlotCountCost) human.Section {
	if len(rows) == 0 {
		return human.Section{}
	}
	t := human.NewTable("system", "slots", "ops/s", "memory", "a slot moves in", "busiest node", "method").Texts(6).Named("slots")
	for _, r := range rows {
		if r.Error == "" {
			t.Put(PlaneCell(r.Target, r.Control), human.Value("slots", r.Slots, human.Count), human.Value("throughput_ops_per_s", r.OpsPerSec, human.Number),
				human.OptionalValue("memory_bytes", r.MemoryBytes, human.Bytes), human.Value("move_seen_s", r.MovedSeconds, human.Seconds),
				human.OptionalValue("skew_ratio", tables.If(r.Balance > 0, r.Balance), human.Ratio), human.Text("method", r.Strategy))
		}
	}
	return human.Section{Title: "By the number of slots", Table: t.WithoutEmpty(), Notes: human.Say(
		"Requests in one short closed loop: noise can explain such differences. Memory of one node. A slot has moved when every node knows that. " +
			"Busiest node: its load divided by the mean, with the best distribution of the slots.")}
}
