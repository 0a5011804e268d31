package migrate

import (
	"strings"

	"slotbench/internal/app/experiment/versus"
	"slotbench/results"
)

// subjectOf returns the system and the strategy of a side. Older releases kept only its sideName.
func subjectOf(compared *versus.Report, side string) (system, strategy string) {
	if subject, stored := compared.Subjects[side]; stored {
		return subject.System, subject.Strategy
	}
	system, strategy, _ = strings.Cut(side, " --strategy ")
	return system, strategy
}

// firstMove returns a record with only its first migration. Older releases added a second for the p99.
func firstMove(rec *results.Record) *results.Record {
	if len(rec.Migrations) < 2 || rec.Migrations[1].Error != "" {
		return rec
	}
	first := *rec
	first.Migrations = rec.Migrations[:1]
	return &first
}
