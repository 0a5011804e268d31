package causes

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/serverinfo"
	"slotbench/scripts/trials.d/trial"
)

// evidence is what the victim has shown of a measurement. The trial reads it by
// itself, to decide whether the programs could have known the cause.
type evidence struct {
	before, after serverinfo.Info
	slowLog       []timed
	events        []timed // of LATENCY LATEST, with their longest times
}

// timed is a command or an event with its duration.
type timed struct {
	name string
	took time.Duration
}

// readInfo returns all of INFO. The section debug is not part of "everything".
func (s *site) readInfo() (serverinfo.Info, error) { return s.info("everything", "debug") }

// readEvidence reads the evidence at the end of a measurement.
func (s *site) readEvidence(before serverinfo.Info) (evidence, error) {
	after, errInfo := s.readInfo()
	entries, errLog := trial.Ask(s.direct, "SLOWLOG", "GET", "-1")
	events, errEvents := trial.Ask(s.direct, "LATENCY", "LATEST")
	e := evidence{before: before, after: after}
	for _, entry := range slices.Backward(entries.Elems) {
		micros, _ := entry.Elems[2].Int()
		e.slowLog = append(e.slowLog, timed{entry.Elems[3].Elems[0].Text, time.Duration(micros) * time.Microsecond})
	}
	for _, event := range events.Elems {
		longestMillis, _ := event.Elems[3].Int()
		e.events = append(e.events, timed{event.Elems[0].Text, time.Duration(longestMillis) * time.Millisecond})
	}
	return e, errors.Join(errInfo, errLog, errEvents)
}

// growth returns by how much a field of INFO has grown, or 0 if the server lacks it.
func (e evidence) growth(field string) float64 {
	before, _ := strconv.ParseFloat(e.before[field], 64)
	after, _ := strconv.ParseFloat(e.after[field], 64)
	return after - before
}

func inSlowLog(command string) func(evidence) bool {
	return func(e evidence) bool {
		return slices.ContainsFunc(e.slowLog, func(entry timed) bool { return entry.name == command })
	}
}

func counted(field string) func(evidence) bool {
	return func(e evidence) bool { return e.growth(field) > 0 }
}

// showsFsync is false for Redis 7.0 with appendfsync always and no latency monitor.
func showsFsync(e evidence) bool {
	const stallMicros = 100_000
	monitored := slices.ContainsFunc(e.events, func(event timed) bool { return strings.HasPrefix(event.name, "aof-") })
	return monitored || e.growth("aof_delayed_fsync") > 0 || e.growth("eventloop_duration_aof_sum") > stallMicros
}

// tellingFields are the fields of INFO that String shows if they have changed.
var tellingFields = []string{
	"used_cpu_user_main_thread", "used_cpu_sys_main_thread", "total_commands_processed", "total_forks", "latest_fork_usec",
	"aof_delayed_fsync", "expired_keys", "expired_time_cap_reached_count", "expire_cycle_cpu_milliseconds", "evicted_keys",
	"total_eviction_exceeded_time", "eventloop_duration_sum", "eventloop_duration_cmd_sum", "eventloop_duration_aof_sum",
	"eventloop_duration_cron_sum", "eventloop_duration_max",
}

// String returns the evidence in three lines.
func (e evidence) String() string {
	var changes []string
	for _, field := range tellingFields {
		if growth := e.growth(field); growth != 0 {
			changes = append(changes, fmt.Sprintf("%s %+.7g", field, growth))
		}
	}
	return fmt.Sprintf("SLOWLOG: %s\nLATENCY: %s\nINFO: %s\n", listTimed(e.slowLog), listTimed(e.events), strings.Join(changes, ", "))
}

func listTimed(all []timed) string {
	var parts []string
	for _, t := range all {
		parts = append(parts, fmt.Sprint(t.name, " ", t.took.Round(time.Millisecond)))
	}
	return strings.Join(parts, ", ")
}
