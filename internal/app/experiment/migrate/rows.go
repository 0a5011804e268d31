package migrate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// row is a column of the table, for CSV and JSON: the released fields, and then the table's others.
type row struct {
	tables.Move
	others []human.Field // from the summary of the comparison
}

// tableColumns matches the columns of a comparison's summary that belong to the table of a move.
var tableColumns = regexp.MustCompile(`^(runs|nodes|replicas|throughput_.*|p\d+_(outside|during)_us|migration_.*|moved_.*|redirects_.*|` +
	`pause_ms|max_during_us|skew_.*|checked_keys|lost_writes|change_.*|outcome|gate_outcome|gates|bounds)$`)

// strategyFlag matches what sideName adds to a system.
var strategyFlag = regexp.MustCompile(` --strategy[ =](\S+)`)

// rowsOf returns a row for each side of a comparison.
func rowsOf(size shape, compared *versus.Report) []row {
	summaries := output.Rows(compared.Output(), human.Summary)
	rows := make([]row, len(compared.Sides))
	for i, side := range compared.Sides {
		r := &rows[i]
		r.MigrationRow = tables.MigrationRow{Keys: size.keys, ValueBytes: size.valueBytes, Slots: size.slots}
		r.Target = strategyFlag.ReplaceAllString(side.Name, "")
		if flag := strategyFlag.FindStringSubmatch(side.Name); flag != nil {
			r.Strategy = flag[1]
		}
		if len(side.Runs) > 0 {
			first := side.Runs[0].Record
			r.Target = systemOf(first)
			if whole := measured(compared.Comparison, side.Name); whole != nil {
				r.FillRuns(whole.Records(), whole.Assessed)
			} else {
				r.FillRuns([]*results.Record{first}, assess.Run(first).Figure)
			}
		}
		if side.Failure == versus.NoWholeRun { // the command says why it has ended
			r.Error = cmp.Or(progressOf(side.Runs), side.Failure)
		} else if r.Error == "" {
			r.Error = side.Failure
		}
		r.Notices = notice.Merge(r.Failure(), r.Notices)
		if summaries != nil {
			r.others = tableFields(summaries[i])
		}
	}
	return rows
}

// progressOf says how far the move had come in which the runs ended, or returns "".
func progressOf(runs []compare.Run) string {
	for _, run := range runs {
		for _, m := range run.Record.Migrations {
			if m.Slots < m.Asked {
				return fmt.Sprintf("the run ended when %s of %s had moved, with %s in %s",
					human.Count(m.Slots), human.Counted(m.Asked, "slot"), human.Counted(m.Keys, "key"), human.Seconds(m.Seconds))
			}
		}
	}
	return ""
}

// systemOf returns the target of a run with its own flags.
func systemOf(rec *results.Record) string {
	return strings.Join(append([]string{rec.Config.Target}, tables.WithoutSecrets(rec.Config.SystemFlags)...), " ")
}

// measured returns the summary of a side, or nil if it has no whole run. The comparison may be nil.
func measured(c *compare.Comparison, side string) *compare.Summary {
	if c == nil {
		return nil
	}
	return c.Side(side)
}

// tableFields returns the tableColumns of a summary. They keep the order of its CSV, in which
// later columns come last.
func tableFields(summary []human.Field) (fields []human.Field) {
	for _, added := range []bool{false, true} {
		for _, f := range summary {
			if f.Added != added || !tableColumns.MatchString(f.Name) {
				continue
			}
			if bounds, isText := f.Value.(string); isText && f.Name == "bounds" {
				f.Value = tableBounds(bounds)
			}
			fields = append(fields, human.Field{Name: f.Name, Value: f.Value, Added: true})
		}
	}
	return fields
}

// tableBounds returns those of a summary's bounds that concern tableColumns.
func tableBounds(bounds string) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(bounds), func(bound string) bool {
		column, _, _ := strings.Cut(bound, ":")
		return !tableColumns.MatchString(column)
	}), " ")
}

// besides returns the row's other fields, without those that a format has already.
func (r row) besides(names []string) []human.Field {
	return slices.DeleteFunc(slices.Clone(r.others), func(f human.Field) bool { return slices.Contains(names, f.Name) })
}

// cells returns the released columns of the detailed CSV, which are named after the JSON.
func (r row) cells() output.Cells { return output.Flatten(new(output.Columns), &r.MigrationRow) }

// MarshalJSON writes the fields of the Move and the others as one object.
func (r row) MarshalJSON() ([]byte, error) {
	text, err := json.Marshal(r.Move)
	if err != nil {
		return nil, err
	}
	text = text[:len(text)-1] // reopens the object
	for _, f := range r.besides(r.cells().Names()) {
		value, err := json.Marshal(f.Value)
		if err != nil {
			return nil, err
		}
		text = append(append(text, `,"`+f.Name+`":`...), value...)
	}
	return append(text, '}'), nil
}

// JSON implements experiment.Content.
func (r *Report) JSON() any { return r.rows }

// CSV implements experiment.Content.
func (r *Report) CSV(w io.Writer) error {
	return output.WriteFields(w, lists.Map(r.rows, func(row row) []human.Field {
		cells := row.cells()
		return append(cells.Fields(), row.besides(cells.Names())...)
	}))
}

// summary returns the table of csv-summary.
func (r *Report) summary() *human.Table {
	t := tables.MigrationSummary(lists.Map(r.rows, func(row row) tables.Move { return row.Move }))
	for i, fields := range t.Data {
		t.Data[i] = append(fields, r.rows[i].besides(lists.Map(fields, func(f human.Field) string { return f.Name }))...)
	}
	return t
}
