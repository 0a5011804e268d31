package libraries

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// libraryTable describes the table of one kind of run.
type libraryTable struct {
	title   string
	columns []string
	cells   func(*results.Record) []string // nil if the record lacks the figures
}

var outageColumns = []string{"Takeover after", "Late", "Failed"}

var libraryTables = map[string]libraryTable{
	librarySteady: {"No event", []string{"p50", "p99", "Of p50 before the call", "CPU time a request"}, steadyCells},
	libraryKill:   {"A primary is killed", outageColumns, outageCells},
	libraryFreeze: {"A primary is frozen for " + libraryFrozenFor.String(), outageColumns, outageCells},
	libraryMove:   {"Slots move", []string{"p99", "Longest wait", "Failed"}, moveCells},
}

// printLibraryTables prints a table for each kind that has runs.
func printLibraryTables(runs map[string][]libraryRun, nodeTimeout time.Duration) {
	for _, kind := range libraryKinds {
		table := libraryTables[kind]
		title := table.title
		found := false
		rows := trial.NewTable("Library\t" + strings.Join(table.columns, "\t") + "\tVerdict")
		for _, r := range runs[kind] {
			if errors.Is(r.err, os.ErrNotExist) {
				continue
			}
			if rec := r.record; rec != nil {
				title = fmt.Sprintf("%s: %s %s, node timeout %s, %.0f requests a second",
					table.title, rec.Target.Product, rec.Target.Version, nodeTimeout, rec.Config.RatePerSec)
			}
			rows.Cells(table.row(r)...)
			found = true
		}
		if found {
			fmt.Println("\n" + title)
			rows.Print()
		}
	}
}

// row returns the cells of a run: the library, the figures and the verdict.
func (t libraryTable) row(r libraryRun) []string {
	none := slices.Repeat([]string{"–"}, len(t.columns))
	if r.err != nil {
		return slices.Concat([]string{r.driver}, none, []string{"the run failed"})
	}
	name, options, _ := strings.Cut(r.driver, " ")
	if l := r.record.Library; l != nil {
		name = l.Version
	}
	cells := t.cells(r.record)
	if cells == nil {
		cells = none
	}
	return slices.Concat([]string{strings.TrimSpace(name + " " + options)}, cells, []string{r.record.Verdict.Status})
}

// steadyCells returns the latency, loadgen's own part of it, and the CPU time.
// go-redis runs within loadgen, whose CPU time is only an upper limit.
func steadyCells(rec *results.Record) []string {
	if rec.Pacing == nil || rec.Totals.Requests == 0 {
		return nil
	}
	each := func(seconds float64) string { return human.Micros(seconds * 1e6 / float64(rec.Totals.Requests)) }
	cpu := "under " + each(rec.Client.CPUSeconds)
	if l := rec.Library; l != nil && l.CPUSeconds != nil {
		cpu = each(*l.CPUSeconds)
	} else if seconds := lists.Sum(rec.Client.WorkerCPUSeconds); seconds > 0 {
		cpu = each(seconds)
	}
	response := rec.Totals.Response
	return []string{human.Micros(response.P50), human.Micros(response.P99), human.Micros(rec.Pacing.Error.P50), cpu}
}

// outageCells returns how long the servers and then the library took to recover.
func outageCells(rec *results.Record) []string {
	i := slices.IndexFunc(rec.Events, func(e results.Event) bool { return e.Kind == "kill" || e.Kind == "stop" })
	if i < 0 || rec.Events[i].Outage == nil || rec.Events[i].Outage.Promoted == nil {
		return nil
	}
	event := rec.Events[i]
	out := event.Outage
	late := human.Optional(out.Late, human.Seconds)
	switch {
	case out.Late == nil:
		late = "until the run ended"
	case event.Kind == "stop" && *out.Promoted+*out.Late >= event.AtSeconds+libraryFrozenFor.Seconds()-out.Resolution:
		late += ", until it woke"
	}
	return []string{human.Seconds(*out.Promoted - event.AtSeconds), late, human.Count(rec.Totals.Errors)}
}

// moveCells returns the latency while the slots moved, and all failures of the run.
func moveCells(rec *results.Record) []string {
	i := slices.IndexFunc(rec.Events, func(e results.Event) bool { return e.Kind == "migrate" && e.During != nil })
	if i < 0 {
		return nil
	}
	during := rec.Events[i].During
	return []string{human.Optional(during.P99US, human.Micros), human.Optional(during.MaxUS, human.Micros), human.Count(rec.Totals.Errors)}
}
