package latency

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
)

// sections returns the tables of what the nodes had recorded before the measurement.
func (h History) sections(p product.Product) []human.Section {
	log := slowLogSection("slow-log-before", "Before it started: the slow log", h.SlowLog)
	if len(h.SlowLog) > 0 {
		costliest := h.SlowLog[0].Command
		log.Notes = append(log.Notes, human.Say("These entries are older than the PINGs.")...)
		if remedy := diagnosis.Remedy(costliest, p); remedy != "" {
			log.Notes = append(log.Notes, human.Say("If "+costliest+" is slow again: "+remedy+".")...)
		}
	}
	log.Role = human.Detail
	counted := lists.Map([]human.Section{h.counterSection(), h.eventSection(), h.commandSection()}, func(s human.Section) human.Section {
		s.Only = human.OffTerminal
		return s
	})
	return append([]human.Section{log}, counted...)
}

// describeLog sums up a slow log that is not empty.
func describeLog(log []SlowCommand) string {
	longest := slices.MaxFunc(log, func(a, b SlowCommand) int { return cmp.Compare(a.LongestMillis, b.LongestMillis) })
	took := longest.Command + " with " + human.Millis(longest.LongestMillis)
	if entries := lists.SumOf(log, func(c SlowCommand) int { return c.Entries }); entries > 1 {
		return fmt.Sprintf("%s entries, the longest %s", human.Count(entries), took)
	}
	return "1 entry, " + took
}

func slowLogSection(name, title string, log []SlowCommand) human.Section {
	if len(log) == 0 {
		return human.Section{}
	}
	t := human.NewTable("node", "entries", "longest", "newest", "oldest", "command").Names(0, 5).Named(name)
	for _, c := range log {
		t.Put(human.Text("node", c.Node), human.Value("entries", c.Entries, human.Count[int]), human.Value("longest_ms", c.LongestMillis, human.Millis),
			human.Value("newest_age_s", c.NewestAgeSeconds, ago), human.Value("oldest_age_s", c.OldestAgeSeconds, ago),
			human.Shown(strings.TrimSpace(c.Command+" "+c.Key)).With("command", c.Command).With("key", c.Key))
	}
	t.Rows = t.Rows[:min(len(log), maxRows)]
	return human.Section{Title: title, Table: t, Notes: leftOut(len(log))}
}

// leftOut returns the note below a table that shows only the first maxRows of its rows.
func leftOut(rows int) []human.Line {
	if rows <= maxRows {
		return nil
	}
	return human.Say(fmt.Sprintf("These are %d of %s rows; --format json has more.", maxRows, human.Count(rows)))
}

func ago(seconds *int64) string {
	return human.Optional(seconds, func(s int64) string { return span(s) + " ago" })
}

// span formats whole seconds.
func span(seconds int64) string {
	if seconds < 100 {
		return fmt.Sprintf("%d s", seconds)
	}
	return human.Seconds(float64(seconds))
}

func (h History) counterSection() human.Section {
	if len(h.Counters) == 0 {
		return human.Section{}
	}
	t := human.NewTable("node", "uptime", "forks", "last fork", "late fsyncs", "evicted", "expired").Names(0).Named("counters")
	count := func(name string, n *int64) human.Cell { return human.OptionalValue(name, n, human.Count[int64]) }
	for _, c := range h.Counters {
		fork := c.LatestForkUS
		if fork != nil && *fork == 0 {
			fork = nil
		}
		t.Put(human.Text("node", c.Node), human.OptionalValue("uptime_s", c.UptimeSeconds, span), count("forks", c.Forks),
			human.OptionalValue("last_fork_us", fork, func(us int64) string { return human.Micros(float64(us)) }),
			count("delayed_fsyncs", c.DelayedFsyncs), count("evicted_keys", c.EvictedKeys), count("expired_keys", c.ExpiredKeys))
	}
	return human.Section{Title: "Before it started: counters since each node's start or reset", Table: t}
}

func (h History) eventSection() human.Section {
	t := human.NewTable("node", "event", "longest", "latest", "when").Names(0, 1).Named("events")
	for _, c := range h.Counters {
		for _, e := range c.LatencyEvents {
			t.Put(human.Text("node", c.Node), human.Text("event", e.Name), human.Value("longest_ms", float64(e.LongestMillis), human.Millis),
				human.Value("latest_ms", float64(e.LatestMillis), human.Millis), human.Value("age_s", e.AgeSeconds, ago))
		}
	}
	return sectionOf("Before it started: events of the latency monitor", t)
}

func (h History) commandSection() human.Section {
	t := human.NewTable("node", "command", "calls", "total", "each").Names(0, 1).Named("commands")
	for _, c := range h.Counters {
		for _, command := range c.CostlyCommands {
			took := float64(command.Micros)
			t.Put(human.Text("node", c.Node), human.Text("command", command.Name), human.Value("calls", command.Calls, human.Count),
				human.Value("total_us", took, human.Micros), human.Value("mean_us", took/float64(max(1, command.Calls)), human.Micros))
		}
	}
	return sectionOf("Before it started: the costliest commands", t)
}

// sectionOf returns a section with a table, or an empty one if the table has no rows.
func sectionOf(title string, t *human.Table) human.Section {
	if len(t.Rows) == 0 {
		return human.Section{}
	}
	return human.Section{Title: title, Table: t}
}
