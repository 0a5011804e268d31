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
// server is part of loadgen, so it has the same version.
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
