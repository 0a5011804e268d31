package tables

import (
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
)

// SystemCell returns the first cell of a summary's row, with the columns that all of them
// begin with. product includes the version, as Product returns it.
func SystemCell(text string, began time.Time, target, product string) human.Cell {
	version := ""
	if i := strings.LastIndex(product, " "); i >= 0 {
		version = product[i+1:]
		product = product[:i]
	}
	return human.Shown(text).With("time", began).With("target", target).With("product", strings.ToLower(product)).With("version", version)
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
