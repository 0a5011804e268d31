package sent

import (
	"math"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// Fields returns the columns of a load.
func Fields(rec *results.Record) (fields []human.Field) {
	for _, t := range loadTraits {
		if t.column != "" {
			fields = append(fields, human.Field{Name: t.column, Value: t.value(rec)})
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
