package migrate

import (
	"cmp"
	"fmt"
	"io"
	"reflect"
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
	Move
	others []human.Field // from the summary of the comparison
}

// tableColumns holds the columns of a comparison's summary that belong to the table of a move. Only append.
const tableColumns = `runs throughput_ops_per_s throughput_low_ops_per_s throughput_high_ops_per_s migration_s change_ratio change_low_ratio
	change_high_ratio outcome gate_outcome gates p99_during_us moved_slots moved_keys skew_ratio lost_writes bounds pause_ms nodes replicas
	moved_bytes checked_keys p50_outside_us p99_outside_us migration_median_of migration_bytes_per_s redirects_moved redirects_ask
	redirects_tryagain throughput_outside_ops_per_s throughput_during_ops_per_s max_during_us skew_after_ratio pipeline mix`

// rowsOf returns a row for each side of a comparison.
func rowsOf(size shape, compared *versus.Report) []row {
	summaries := output.Rows(compared.Output(), human.Summary)
	rows := make([]row, len(compared.Sides))
	for i, side := range compared.Sides {
		r := &rows[i]
		r.moveCost = moveCost{Keys: size.keys, ValueBytes: size.valueBytes, Slots: size.slots}
		if subject, stored := compared.Subjects[side.Name]; stored {
			r.Target, r.Strategy = subject.System, subject.Strategy
		} else { // older releases kept only the sideName
			r.Target, r.Strategy, _ = strings.Cut(side.Name, " --strategy ")
		}
		if len(side.Runs) > 0 {
			first := side.Runs[0].Record
			r.Target = systemOf(first)
			if whole := cmp.Or(compared.Comparison, &compare.Comparison{}).Side(side.Name); whole != nil {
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
			r.others = tables.Select(tableColumns, summaries[i])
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

// besides returns the row's other fields, without those that a format has already.
func (r row) besides(own []human.Field) []human.Field {
	return lists.Where(r.others, func(f human.Field) bool { return human.FieldNamed(own, f.Name) == nil })
}

// fields returns the released columns of the detailed CSV, which are named after the JSON.
func (r row) fields() []human.Field {
	return output.Flatten(new(output.Columns), &r.moveCost).Fields()
}

// object returns a struct for JSON that embeds the Move, and has a member for each other field.
func (r row) object() any {
	members := []reflect.StructField{{Name: "Move", Type: reflect.TypeOf(r.Move), Anonymous: true}}
	values := []reflect.Value{reflect.ValueOf(r.Move)}
	for _, f := range r.besides(r.fields()) {
		members = append(members, reflect.StructField{Name: strings.ToUpper(f.Name), Type: reflect.TypeFor[any](), Tag: reflect.StructTag(`json:"` + f.Name + `"`)})
		values = append(values, reflect.ValueOf(&f.Value))
	}
	object := reflect.New(reflect.StructOf(members)).Elem()
	for i, value := range values {
		object.Field(i).Set(value)
	}
	return object.Interface()
}

// JSON implements experiment.Content.
func (r *Report) JSON() any { return lists.Map(r.rows, row.object) }

// CSV implements experiment.Content.
func (r *Report) CSV(w io.Writer) error {
	return output.WriteFields(w, lists.Map(r.rows, func(r row) []human.Field { return append(r.fields(), r.besides(r.fields())...) }))
}

// summary returns the table of csv-summary.
func (r *Report) summary() *human.Table {
	t := moveTable(lists.Map(r.rows, func(row row) Move { return row.Move })).Named(human.Summary)
	for i, fields := range t.Data {
		t.Data[i] = append(fields, r.rows[i].besides(fields)...)
	}
	return t
}
