package bycommand

import (
	"io"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// CSV writes a header, and a line for each system and command. It is the format csv-operations.
func CSV(w io.Writer, systems []System) error {
	rows := rowsOf(systems)
	if len(rows) > 0 {
		return output.WriteFields(w, lists.Map(rows, row.fields))
	}
	blank := row{system: &System{Runs: []*results.Record{{}}}}
	header := lists.Map(blank.fields(), func(f human.Field) string { return f.Name })
	return output.WriteCSV(w, [][]string{header})
}

// operationColumns names the columns of a command after its fields in the run record.
var operationColumns = &output.Columns{Omit: []string{"_hdr"}}

// fields returns the columns of the command, and then those of the system.
func (r row) fields() []human.Field {
	rec := r.system.Runs[0]
	counts := assess.Counts(r.system.Runs)
	run := human.Text("run.name", rec.Name).With("run.started", rec.Started.Format(time.RFC3339Nano))
	system := human.Text("system", r.system.Name).
		With("labels", tables.Labels(rec.Labels)).
		With("runs", len(r.system.Runs)).
		With("verdict", compare.VerdictOf(r.system.Runs)).
		With("bounds", r.bounds()).
		With("target_rate_ops_per_s", tables.If(counts.RatePerSec > 0, counts.RatePerSec)).
		With("connections", counts.Connections)
	version := rec.Target.Version
	if rec.Target.Product == product.Reference {
		version = tables.Build(rec.Target, rec.Environment)
	}
	server := human.Text("product", strings.ToLower(rec.Target.Product)).With("version", version)
	command := output.Flatten(operationColumns, &r.Operation).Fields()
	return slices.Concat(run.Fields, command, system.Fields, server.Fields, r.system.Fields, sent.Fields(rec))
}

// bounds names the columns that the table marks with ≥.
func (r row) bounds() string {
	var bounded []human.Field
	for _, metric := range assess.PublishedLatencies {
		if r.Response.Count > 0 && r.isLowerBound(metric, r.system.Figure(metric)) {
			column := "response_us." + strings.ReplaceAll(metric, ".", "")
			bounded = append(bounded, human.Field{Name: column, Bound: assess.AtLeast})
		}
	}
	return tables.BoundsOf(bounded)
}
