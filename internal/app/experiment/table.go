package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"slotbench/internal/app"
	"slotbench/internal/text/live"
	"slotbench/results"
	"slotbench/results/compare"
)

// Point is one system under one setting. It gives one row. It has either Run or
// Observe.
type Point[Row any] struct {
	Name string // begins the error if the point fails
	Row  Row    // with the columns that are known in advance
	// Run returns the run whose record fills the row. It is called when the point's
	// time has come, and may add to the row.
	Run func(*Row) (RunSpec, error)
	// Observe fills the row of a point that sends no load.
	Observe func(context.Context, *Row) error
}

// Table says how the rows of one kind are filled.
type Table[Row any] struct {
	Unit  string                      // what the progress calls a point, as in "task 2 of 9"; "": the points are not counted
	Fill  func(*Row, *results.Record) // needed only for points with a Run
	Error func(*Row) *string          // returns the column that says why a row has failed
	// OneTarget says that all points ask the same of one target. If the first is
	// refused, Measure then returns only that refusal, without rows.
	OneTarget bool
}

// Measure returns a row for each point, in order, until ctx ends. If a point fails,
// its row says why, and the next point follows. The error lists all failures.
func (t Table[Row]) Measure(ctx context.Context, runner *Runner, points []Point[Row]) (rows []Row, failures error) {
	for i, point := range points {
		if ctx.Err() != nil {
			break
		}
		if t.Unit != "" { // points differ too much for a time left
			runner.Progress.BeginRun(live.Series{Count: fmt.Sprintf("%s %d of %d", t.Unit, i+1, len(points)), Name: point.Name})
		}
		if err := t.measure(ctx, runner, &point); err != nil {
			if t.OneTarget && rows == nil && errors.As(err, new(app.UsageError)) {
				return nil, err
			}
			*t.Error(&point.Row) = err.Error()
			if ctx.Err() != nil && errors.Is(err, context.Cause(ctx)) { // Failure says why, once
				*t.Error(&point.Row) = "it was stopped before its end"
			}
			failures = errors.Join(failures, fmt.Errorf("%s: %w", point.Name, err))
		}
		rows = append(rows, point.Row)
	}
	return rows, failures
}

func (t Table[Row]) measure(ctx context.Context, runner *Runner, point *Point[Row]) error {
	if point.Observe != nil {
		return point.Observe(ctx, &point.Row)
	}
	run, err := point.Run(&point.Row)
	if err != nil {
		return err
	}
	record, err := runner.Run(ctx, run)
	if record != nil {
		t.Fill(&point.Row, record)
		runner.points = append(runner.points, compare.Side{Name: point.Name, Runs: []compare.Run{{Record: record}}})
	}
	if why := *t.Error(&point.Row); err == nil && why != "" {
		return errors.New(why)
	}
	return err
}

// Failure returns the error with which an experiment ends: the reason why ctx has
// ended, or else the failures of its tables.
func Failure(ctx context.Context, failures ...error) error {
	return cmp.Or(context.Cause(ctx), errors.Join(failures...))
}
