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
	"slotbench/internal/text/storedline"
)

// The files older*.go convert a record when it is read, so no other code needs to know which
// release has written it. What a record cannot tell stays nil or "".

// schema1 holds the fields of schema 1 that a Record lacks.
type schema1 struct {
	Checks []struct {
		Level string `json:"level"` // "note" or "warning"
		Text  string `json:"text"`
	} `json:"checks"`
	Skew struct {
		Method string `json:"method"`
	} `json:"skew"`
	Migrations []migrationMarks `json:"migrations"`
}

// upgrade converts a record that was decoded from a text to the current schema.
func (r *Record) upgrade(text []byte) error {
	if r.Schema == 1 {
		var old schema1
		if err := json.Unmarshal(text, &old); err != nil {
			return err
		}
		r.Schema = 2
		r.convertChecks(&old)
		r.deriveMethods(&old)
		r.hideCommands()
		r.hideSecrets()
		r.Command = storedline.Rewrite(r.Command, r.Config.MigrateSlots)
		r.Config.RateFrom = strings.Replace(r.Config.RateFrom, "the probe", "the peak", 1)
		r.Totals.deriveLowerBounds()
		r.deriveWaits()
	}
	r.complete()
	return nil
}

// explanatory holds the warnings that named metrics in schema 1, although the target has earned their values.
var explanatory = []notice.Code{
	"server_forked", "server_full_sync", "server_rewrote_aof", "proxy_closed_connections", "pause_probe_keys_left",
	"connections_refused",
}

// convertChecks adds a notice for each check that has none.
func (r *Record) convertChecks(old *schema1) {
	stored := r.Notices
	for _, check := range old.Checks {
		isWarning := check.Level == "warning"
		replies, hasFailed := strings.CutPrefix(check.Text, FailedWith)
		if hasFailed {
			r.ErrorExamples = cmp.Or(r.ErrorExamples, replies)
		}
		switch {
		case slices.ContainsFunc(stored, func(n notice.Notice) bool { return n.Text == check.Text && n.Serious() == isWarning }):
		case !isWarning:
			r.Notify(notice.FromSentences(notice.Note, check.Text)...)
		case hasFailed:
			r.Notify(RequestsFailed.New(check.Text))
		default:
			r.Notify(notice.FromSentences(notice.Warning, check.Text)...)
		}
	}
	if stored == nil {
		r.Notices = r.AllNotices()
	}
	for i, n := range r.Notices {
		if n.Serious() && slices.Contains(explanatory, n.Code) {
			r.Notices[i].Metrics = nil
		}
	}
}

// deriveLowerBounds marks the lower bounds in a record from before they were stored.
func (t *Totals) deriveLowerBounds() {
	if t.AtLeast == 0 || t.Response.LowerBounds > 0 {
		return
	}
	unwritten := t.Response.Count - t.Service.Count
	t.Response.deriveLowerBounds(t.AtLeast)
	t.Service.deriveLowerBounds(t.AtLeast - unwritten)
}

// deriveLowerBounds finds the lowest stored percentile that is a lower bound.
func (l *Latency) deriveLowerBounds(unanswered int64) {
	for _, p := range []struct{ slowerShare, micros float64 }{
		{0, l.Max}, {0.0001, l.P9999}, {0.001, l.P999}, {0.01, l.P99}, {0.05, l.P95}, {0.1, l.P90}, {0.5, l.P50},
	} {
		if float64(unanswered) > p.slowerShare*float64(l.Count) {
			l.LowerBounds = LowerBounds(p.micros)
		}
	}
}

// probedCPUs is the largest machine on which older releases had a jitter probe on every CPU.
const probedCPUs = 8

// deriveWaits divides the waits of a record that has only their sum. That includes the threads'
// waits for each other, so the probes know better if there was one on every CPU.
func (r *Record) deriveWaits() {
	env := &r.Environment
	if env.Waits == nil && env.WaitShare != nil && (r.Undisturbed == nil || env.CPUs > probedCPUs) {
		env.Waits = &CPUWaits{HostShare: env.StealShare, OthersShare: min(env.mostByOthers(), *env.WaitShare)}
	}
}

// complete derives missing fields. Adding a field does not raise the schema, so a record of any schema may lack one.
func (r *Record) complete() {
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
	if slices.ContainsFunc(limits, func(n notice.Notice) bool { return !n.Serious() }) { // otherwise it was a warning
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
