package tables

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
)

// SystemCell returns the first cell of a summary's row, with the columns that all of them
// begin with. stored is the product with its version, as Product returns it. The built-in server
// gets its build in place of the version that it imitates.
func SystemCell(text string, began time.Time, target, stored, build string) human.Cell {
	name, version, _ := strings.CutLast(stored, " ")
	if name == product.Reference {
		version = build
	}
	return human.Shown(text).With("time", began).With("target", target).With("product", strings.ToLower(name)).With("version", version)
}

// Build returns the version of slotbench whose built-in server a run has measured, or "". A local
// server is part of loadgen, so older records tell that too.
func Build(t results.Target, env results.Environment) string {
	if t.Product == product.Reference && t.Launched {
		return cmp.Or(t.Build, env.Tool)
	}
	return t.Build
}

// Product returns the product of a target with its version, as experiments store it.
func Product(t results.Target) string { return t.Product + " " + t.Version }

// Labels returns labels as KEY=VALUE, in alphabetical order.
func Labels(labels map[string]string) string {
	return strings.Join(lists.Map(slices.Sorted(maps.Keys(labels)), func(key string) string { return key + "=" + labels[key] }), "; ")
}

// If returns a value, or nil if it is not known.
func If[T any](known bool, value T) *T {
	if !known {
		return nil
	}
	return &value
}

// CellsIf returns the cells, or their columns without values if they are not known.
func CellsIf(known bool, cells ...human.Cell) []human.Cell {
	if known {
		return cells
	}
	return lists.Map(cells, func(c human.Cell) human.Cell {
		return human.Cell{Text: human.None, Fields: lists.Map(c.Fields, func(f human.Field) human.Field { return human.Field{Name: f.Name} })}
	})
}

// Bounds returns the ends of an interval, which may be nil.
func Bounds(i *gate.Interval) (low, high *float64) {
	if i == nil {
		return nil, nil
	}
	return &i.Low, &i.High
}

// WithGates returns a cell with the two columns of gates.
func WithGates(c human.Cell, all []gate.Result) human.Cell {
	outcome, gates := gate.Cells(all)
	c.Fields = slices.Concat(c.Fields, outcome.Fields, gates.Fields)
	return c
}

// WithNotices returns the last cell of a summary's row that has notices of its own.
func WithNotices(c human.Cell, notices notice.List) human.Cell {
	codes := output.NoticeCodes(notices)
	return c.With(codes.Name, codes.Value)
}

// WithFigures returns a cell with the column of every metric that a system has. A column that
// the cell has already keeps its value, and only gets the figure's bound.
func WithFigures(c human.Cell, figure func(metric string) assess.Figure, migrated bool) human.Cell {
	for _, m := range append(assess.Tabled(), assess.Named("mean")) {
		f := figure(m.Name)
		bound := f.Bound()
		if whole, isOutside := strings.CutPrefix(m.Name, "outside."); isOutside && !f.Known && !migrated {
			f = figure(whole)
		}
		if f.Known {
			c = c.With(m.Column(), f.Value)
			human.FieldNamed(c.Fields, m.Column()).Bound = bound
		}
	}
	return c
}

// The columns of csv-summary for runs, and for the sides of a comparison. Scripts read them by position, so only append.
const (
	RunColumns = `time target product version workload labels duration_s target_rate_ops_per_s peak_ops_per_s throughput_ops_per_s
		p50_us p99_us p999_us max_us requests errors hit_share migration_s pause_ms downtime_s lost_writes skew_ratio verdict gate_outcome gates
		notices pause_resolution_ms p99_during_us moved_slots moved_keys bounds verdict_reasons connections limited_by runs ` + sharedColumns +
		` mean_us cpu_per_op_us memory_bytes ` + LoadColumns
	SideColumns = `time target product version name workload labels runs throughput_ops_per_s throughput_low_ops_per_s throughput_high_ops_per_s
		p50_us p99_us p99_low_us p99_high_us memory_bytes migration_s metric change_ratio change_low_ratio change_high_ratio outcome verdict
		gate_outcome gates notices peak_ops_per_s p99_during_us moved_slots moved_keys skew_ratio downtime_s errors lost_writes bounds verdict_reasons
		connections limited_by duration_s target_rate_ops_per_s p999_us max_us requests hit_share pause_ms pause_resolution_ms ` + sharedColumns +
		` mean_us cpu_per_op_us ` + LoadColumns
	sharedColumns = `failure system nodes replicas method moved_bytes checked_keys p50_outside_us p99_outside_us cores server_cpus ops_per_cpu_s
		thread_skew_ratio migration_median_of migration_bytes_per_s redirects_moved redirects_ask redirects_tryagain
		throughput_outside_ops_per_s throughput_during_ops_per_s max_during_us skew_after_ratio`
)

// LoadColumns holds the columns that say what a run has sent. Package sent has their values.
const LoadColumns = "pipeline keys value_bytes mix"

// PopularityColumn names the key distributions of a load, with their parameters.
const PopularityColumn = "popularity"

// loadColumnsAfter holds the later columns of the load and its jobs, by the last column of a metric that precedes them.
var loadColumnsAfter = map[string]string{
	"detection_s":              "wait_time_s reconnect_every fill_misses wait_replicas driver",
	"source_peak_memory_bytes": "jobs_added jobs_taken jobs_taken_per_s " + PopularityColumn,
}

// TrailingColumns returns the columns with which every summary of runs ends: those of assess.Appended
// and the later ones of the load, in the order in which they were added.
func TrailingColumns() (names []string) {
	for _, m := range assess.Appended() {
		names = append(names, m.Column())
		names = append(names, strings.Fields(loadColumnsAfter[m.Column()])...)
	}
	return names
}

// Pick returns a row with the given columns, which spaces separate, and TrailingColumns. Each
// has the first field of its name, or is empty.
func Pick(columns string, fields []human.Field) []human.Field {
	return lists.Map(append(strings.Fields(columns), TrailingColumns()...), func(name string) human.Field {
		return lists.ValueOr(human.FieldNamed(fields, name), human.Field{Name: name})
	})
}

// Select is like Pick, for the row of a summary. The column "bounds" must be among its columns, and describes the others.
func Select(columns string, fields []human.Field) []human.Field {
	row := Pick(columns, fields)
	human.FieldNamed(row, "bounds").Value = BoundsOf(row)
	return row
}

// DuringCell returns the p99 during a migration or task.
func DuringCell(p99 *float64, lowerBound bool) human.Cell {
	cell := human.OptionalValue("p99_during_us", p99, human.Micros).With("lower_bound", lowerBound)
	if lowerBound {
		cell.Text = "≥" + cell.Text
	}
	return cell
}

// Pause formats the longest gap between probes that were sent at some resolution:
// "65.2 ms ± 20 ms", or "≤22.0 ms" if the gap shows no pause.
func Pause(gapMillis, resolutionMillis float64) string {
	if mark := assess.Pause(gapMillis, resolutionMillis).Mark(); mark != "" {
		return mark + human.Millis(gapMillis)
	}
	return fmt.Sprintf("%s ± %.3g ms", human.Millis(gapMillis), resolutionMillis)
}

// Limit words what limited a closed loop. To a client, a full link looks like a busy server.
func Limit(limitedBy string, t results.Target) string {
	switch {
	case !t.Launched && limitedBy == results.LimitedByServer:
		return "the server or the network"
	case !t.Launched && limitedBy == results.LimitedByEither:
		return "the server, network or connections"
	case !t.Launched && limitedBy == results.LimitedByServerOrClient:
		return "the server, network or client"
	case limitedBy == results.LimitedByWaitTime:
		return "the wait time"
	case limitedBy == results.LimitedByEmptyQueue:
		return "an empty queue"
	}
	return "the " + human.Clean(limitedBy)
}
