package sides

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/targets/admin"
)

// Formats lists the formats of a Report.
var Formats = new(Report).Output().Formats()

var incomplete = notice.Define("copy_incomplete", notice.Error)

// Report is the result of a copy.
type Report struct {
	*keycopy.Summary
	Source  string    `json:"source"` // without a password, like Target
	Target  string    `json:"target"`
	Began   time.Time `json:"began"`
	Seconds float64   `json:"seconds"` // of the initial copy
	DryRun  bool      `json:"dry_run"`
	Tool    string    `json:"tool"` // the version of slotbench

	told bool // the user has read the Warnings already
}

// finish adds the outcome of the copy.
func (r *Report) finish(s *keycopy.Summary, failure error) {
	r.Summary = s
	r.Seconds = s.Took.Seconds()
	r.Tool = buildinfo.Version()
	if failure != nil {
		r.Notices.Add(incomplete.New(failure.Error()))
	}
}

// Output returns the report in all formats.
func (r *Report) Output() output.Report {
	out := output.Report{Document: r.document, Tables: []string{human.Summary, "latency"}}
	out.Exports = []output.Export{
		{Format: output.JSON, Write: func(w io.Writer) error { return json.NewEncoder(w).Encode(r) }},
	}
	return out
}

func (r *Report) document(view output.View) *human.Document {
	doc := &human.Document{
		Title:   "Copy of keys",
		Origin:  human.Origin{Subject: r.Source + " to " + r.Target, Time: r.Began, Version: r.Tool},
		Notices: r.Notices,
		Sections: []human.Section{
			{Lead: r.answer(), Table: r.counts()},
			{Title: "p99 latency", Table: r.latencies()},
		},
	}
	if view.Medium == human.OnTerminal {
		doc.Title = ""
		doc.Notices = r.Notices.Where(func(n notice.Notice) bool {
			repeated := r.told && slices.Contains(r.Warnings, n.Text)
			return !repeated && n.Code != incomplete.Code // the error message follows
		})
	}
	return doc
}

func (r *Report) answer() []human.Line {
	did := "copied"
	if r.DryRun {
		did = "to be copied"
	}
	lines := human.Say(fmt.Sprintf("%s %s, %s in %s: %s/s, %s keys/s", human.Counted(r.Keys, "key"), did, human.Bytes(r.Bytes),
		human.Seconds(r.Seconds), human.Bytes(r.BytesPerSecond), human.Count(r.KeysPerSecond)))
	if w := r.Switched; w != nil {
		lines = append(lines,
			human.Line{Text: "CLIENTS MAY SWITCH to the target: it has everything that the source has acknowledged.", Tone: human.Good},
			human.Remark(fmt.Sprintf("From pausing the source to this all-clear took %s.", human.Seconds(w.Held.Seconds()))))
		lines = append(lines, pauseLines(w)...)
	}
	return lines
}

// pauseLines says how the pause of the source ends.
func pauseLines(w *keycopy.Switched) []human.Line {
	if len(w.StaysPaused) == 0 {
		return []human.Line{human.Remark(fmt.Sprintf("The source has keys that were not copied, so it holds writes only until %s. "+
			"What it acknowledges after that is not copied: by then, have every client of the copied keys use the target.", w.Until.Format(time.TimeOnly)))}
	}
	lines := []human.Line{human.Remark("The source STAYS PAUSED: it serves reads, and holds writes until it is restarted or fails over. " +
		"If Sentinels watch it, stop them, since they take the pause for a failure. " +
		"To go back to the source, which then executes the held writes, run these commands with your options for a password or TLS:")}
	for _, addr := range w.StaysPaused {
		host, port, _ := net.SplitHostPort(addr) // the copy has connected to it
		lines = append(lines, human.Remark(fmt.Sprintf("`redis-cli -h %s -p %s CLIENT UNPAUSE`", host, port)))
	}
	return lines
}

// counts returns what became of the keys. People see only the counts that are not zero.
func (r *Report) counts() *human.Table {
	var same, changed, different *int64
	if v := r.Verified; v != nil {
		same, changed, different = &v.Same, &v.Changed, &v.Different
	}
	deleted := "deleted"
	if r.DryRun {
		deleted = "to delete"
	}
	t := human.Figures().Named(human.Summary)
	t.PutHidden(human.Cell{}.With("time", r.Began).With("source", r.Source).With("target", r.Target).
		With("dry_run", r.DryRun).With("switched", r.Switched != nil).
		With("moved_keys", r.Keys).With("moved_bytes", r.Bytes).With("duration_s", r.Seconds).With("updated_keys", r.Updated))
	if r.Updated > 0 {
		t.Add("updated", human.Count(r.Updated), "of the copied keys had the value of an earlier copy")
	}
	for _, c := range []struct {
		name, column string
		keys         *int64
		meaning      string
	}{
		{"replaced", "replaced_keys", &r.Replaced, "of the copied keys existed on the target"},
		{"unchanged", "unchanged_keys", &r.Unchanged, "had the same value on the target already"},
		{deleted, "deleted_keys", &r.Deleted, "were copied before, and the source no longer has them"},
		{"rewritten", "rewritten_keys", &r.Rewritten, "the target had lost them, or may have"},
		{"skipped", "skipped_keys", &r.Kept, "not copied: the target has them already"},
		{"filtered", "filtered_keys", &r.LeftOut, "left out by the filters"},
		{"expired", "expired_keys", &r.Expired, "or deleted before they could be copied"},
		{"unserved", "unserved_keys", &r.Unserved, "NOT copied: the source holds them in slots that it does not serve"},
		{"other DBs", "other_database_keys", &r.OtherDBs, "not copied: they are in databases other than 0"},
		{"followed", "followed_changes", &r.Followed, "changes since the initial copy"},
		{"verified", "verified_keys", same, "have the same value and expiry on both sides"},
		{"changed", "changed_keys", changed, "on the source between the copy and the verification"},
		{"different", "different_keys", different, "although the source has not changed them"},
	} {
		t.Put(human.Shown(c.name), human.OptionalValue(c.column, c.keys, human.Count[int64]), human.Shown(c.meaning))
		if c.keys == nil || *c.keys == 0 {
			t.Rows = slices.Delete(t.Rows, len(t.Rows)-1, len(t.Rows))
		}
	}
	return t
}

func (r *Report) latencies() *human.Table {
	if r.Latency == nil {
		return nil
	}
	t := human.NewTable("side", "before", "during", "after").Named("latency")
	add := func(side string, l *keycopy.Latency) {
		if l != nil {
			t.Put(human.Text("side", side), p99("p99_before_us", l.Before), p99("p99_during_us", l.During), p99("p99_after_us", l.After))
		}
	}
	add("source", r.Latency.Source)
	add("target", r.Latency.Target)
	return t
}

func p99(column string, q admin.Quantiles) human.Cell {
	if q.Probes == 0 {
		return human.OptionalValue(column, nil, human.Micros)
	}
	return human.Value(column, float64(q.P99)/float64(time.Microsecond), human.Micros)
}
