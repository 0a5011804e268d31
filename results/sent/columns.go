package sent

import (
	"math"
	"slices"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// Fields returns all columns of a load: tables.LoadColumns, and then those in tables.TrailingColumns.
func Fields(rec *results.Record) []human.Field {
	return slices.Concat(FirstFields(rec), TrailingFields(rec))
}

// FirstFields returns the values of tables.LoadColumns.
func FirstFields(rec *results.Record) []human.Field {
	return fieldsOf(rec, strings.Fields(tables.LoadColumns))
}

// TrailingFields returns the columns of a load that follow those which a CSV had before them.
func TrailingFields(rec *results.Record) []human.Field {
	return fieldsOf(rec, tables.TrailingColumns())
}

// fieldsOf returns those of some columns that belong to a trait.
func fieldsOf(rec *results.Record, columns []string) (fields []human.Field) {
	for _, column := range columns {
		for _, t := range loadTraits {
			if t.column == column {
				fields = append(fields, human.Field{Name: column, Value: t.value(rec)})
			}
		}
	}
	return fields
}

// SheetFields returns the columns of a load in a tables.Sheet that shows all the given runs.
// It has the trailing column of an option only if one of them departs from the default.
func SheetFields(rec *results.Record, all []*results.Record) []human.Field {
	fields := FirstFields(rec)
	for _, t := range loadTraits {
		isSet := func(run *results.Record) bool { return t.text(run) != "" }
		isOption := t.part != Workload && slices.Contains(tables.TrailingColumns(), t.column)
		if isOption && slices.ContainsFunc(all, isSet) {
			fields = append(fields, human.Field{Name: t.column, Value: t.value(rec), Wave: tables.TrailingLoadWave})
		}
	}
	return fields
}

// ofClients returns the value of a column that is empty for a system without a run.
func ofClients(value func(*results.Config) any) func(*results.Record) any {
	return func(rec *results.Record) any {
		if rec.Config.Connections == 0 {
			return nil
		}
		return value(&rec.Config)
	}
}

func wholeMix(rec *results.Record) any { return sharesText(weightsOf(rec), math.MaxInt) }

func keyCount(rec *results.Record) any {
	return tables.If(tables.KeyCount(rec) > 0, tables.KeyCount(rec))
}

func valueBytes(rec *results.Record) any {
	return tables.If(rec.Config.ValueBytes > 0, rec.Config.ValueBytes)
}

func meanWaitSeconds(c *results.Config) any {
	if c.WaitTime == nil {
		return 0.0
	}
	return (c.WaitTime.MinSeconds + c.WaitTime.MaxSeconds) / 2
}
