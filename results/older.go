package results

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/notice"
)

// This file derives the fields that older records lack. It runs when a record is read, so
// no other code takes a missing field for false. What a record cannot tell stays nil or "".

// complete derives what follows from the record alone.
func (r *Record) complete() {
	r.Totals.deriveLowerBounds()
	r.hideCommands()
	if r.Notices == nil {
		r.Notices = r.AllNotices()
	}
	if r.Target.Replicas == 0 && r.Replication != nil {
		r.Target.Replicas = r.Replication.Replicas
	}
	r.Config.GivenConnections = r.Config.GivenConnections || r.showsGivenConnections()
	for i := range r.Migrations {
		m := &r.Migrations[i]
		m.OutlastedLoad = m.OutlastedLoad || (m.LoadedLegs == 0 && r.endedAfterLoad(m))
		if seen := m.Observed; seen != nil && seen.StartUnseen && seen.Unfinished && len(r.Migrations) == 1 && r.Outside != nil {
			r.Outside = &Latency{} // older releases counted the moments before its first sign
		}
	}
}

// GivenFlags returns the flags of a run in their order, with the system's own last. Older
// records and the lines of other programs have only words, in which a short flag keeps its letter.
func (r *Record) GivenFlags() []Flag {
	if r.Flags != nil {
		return r.Flags
	}
	return append(flagsIn(r.Command, false), flagsIn(r.Config.SystemFlags, true)...)
}

var (
	isFlag   = regexp.MustCompile(`^--?[a-zA-Z]`)
	isSystem = regexp.MustCompile(`^(reference$|local:)|://`)
	// isSwitch matches the flags without a value that hints or comparisons read.
	isSwitch = regexp.MustCompile(`^--(allow-data|tls-skip-verify|emulated|address-only|fill)$`)
)

func flagsIn(words []string, own bool) (flags []Flag) {
	takesValue := false
	for _, word := range words {
		switch last := len(flags) - 1; {
		case takesValue && (flags[last].Name == "server-arg" || !(isFlag.MatchString(word) || isSystem.MatchString(word))):
			flags[last].Value = word
			flags[last].Words = append(flags[last].Words, word)
			takesValue = false
		case isFlag.MatchString(word):
			name, value, joined := strings.Cut(strings.TrimLeft(word, "-"), "=")
			flags = append(flags, Flag{Name: name, Value: cmp.Or(value, "true"), Words: []string{word}, Own: own})
			takesValue = !joined && !isSwitch.MatchString(word)
		}
	}
	return flags
}

// endedAfterLoad reports whether the load had no time left after one of the run's own migrations.
func (r *Record) endedAfterLoad(m *Migration) bool {
	return m.Observed == nil && slices.ContainsFunc(r.Events, func(e Event) bool {
		return e.AtSeconds == m.AtSeconds && e.After != nil && e.After.Seconds == 0
	})
}

// showsGivenConnections reports whether the user set the connections, as far as the notices,
// the command line and the workload tell.
func (r *Record) showsGivenConnections() bool {
	limits := r.Notices.Of(notice.Kind{Code: "connections_limit"})
	if slices.ContainsFunc(limits, func(n Notice) bool { return !n.Serious() }) { // otherwise it was a warning
		return true
	}
	searched := r.Config.StartConnections > 0
	return !searched && (setsConnections(r.Command, r.Config.Connections) || r.workloadSetsConnections())
}

var (
	connectionsFlag = regexp.MustCompile(`[ =](?:--connections[ =]|-c[ =]?|--vary[ =](?:connections|c)=)(\d[^ '"]*)`)
	workloadFile    = regexp.MustCompile(` (-w ?|--workload[ =])\S*[./]`)
	// The lines of these programs always set the connections.
	otherProgram = regexp.MustCompile(`^(\S+ |\S*/)?(memtier(_benchmark)?|(redis|valkey)-benchmark)( |$)`)
)

// setsConnections reports whether a command line asks for a number of connections. In a
// comparison, another number is meant for another system.
func setsConnections(command []string, connections int) bool {
	line := strings.Join(command, " ")
	return otherProgram.MatchString(line) || slices.ContainsFunc(connectionsFlag.FindAllStringSubmatch(line, -1), func(match []string) bool {
		n, err := strconv.Atoi(match[1])
		return err != nil || n == connections // a list or "1k" is no plain number
	})
}

// presetConnections is the default, which the presets repeat. Only in a file is it the user's choice.
const presetConnections = 50

func (r *Record) workloadSetsConnections() bool {
	suggestions, _ := r.Config.Workload["run"].(map[string]any)
	isOwn := r.Config.Connections != presetConnections || workloadFile.MatchString(strings.Join(r.Command, " "))
	return isOwn && suggestions["connections"] == float64(r.Config.Connections)
}

// completeFrom derives what follows from the files around the record's own. Releases that
// stored no figures called a rate given, although the pilots of a comparison had chosen it.
func (r *Record) completeFrom(path string) {
	if r.Config.RateFrom != "given" || len(r.Figures) > 0 {
		return
	}
	var order struct {
		Sides []struct {
			Peak float64 `json:"capacity_per_sec"`
		} `json:"sides"`
	}
	text, err := os.ReadFile(filepath.Join(filepath.Dir(path), "..", "order.json")) // most runs belong to no comparison
	if err == nil && json.Unmarshal(text, &order) == nil && len(order.Sides) > 0 && order.Sides[0].Peak > 0 {
		r.Config.RateChosen = true
	}
}
