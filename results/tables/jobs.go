package tables

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// JobsFields returns the summary's columns for the jobs of some runs. Each has the median of those that counted any.
func JobsFields(runs []*results.Record) []human.Field {
	median := func(name string, of func(*results.Jobs) float64) human.Field {
		return human.Field{Name: name, Value: lists.MedianOf(runs, func(rec *results.Record) *float64 {
			if rec.Jobs == nil {
				return nil
			}
			return new(of(rec.Jobs))
		})}
	}
	return []human.Field{
		median("jobs_added", func(j *results.Jobs) float64 { return float64(j.Added) }),
		median("jobs_taken", func(j *results.Jobs) float64 { return float64(j.Taken) }),
		median("jobs_taken_per_s", func(j *results.Jobs) float64 { return j.TakenPerSec }),
	}
}
