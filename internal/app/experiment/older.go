package experiment

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/notice"
	"slotbench/results"
	"slotbench/results/tables"
)

// Sentences holds what the file of an experiment had before it had notices.
type Sentences struct {
	Doubts   []string `json:"doubts"`
	Warnings []string `json:"warnings"`
}

// Notices returns a warning for each sentence.
func (s Sentences) Notices() notice.List {
	return notice.FromSentences(notice.Warning, slices.Concat(s.Doubts, s.Warnings)...)
}

// ReadSentences returns the Sentences of a file as notices.
func ReadSentences(path string) (notice.List, error) {
	var stored Sentences
	err := rundir.ReadJSON(path, &stored)
	return stored.Notices(), err
}

// MadeBy returns when and by which version the runs in a folder were made. Older
// releases stored that only in the runs.
func MadeBy(dir string) (started time.Time, tool string) {
	var records []*results.Record
	entries, _ := os.ReadDir(dir) // without runs, the report only lacks its date
	for _, entry := range entries {
		if record, err := results.ReadBrief(filepath.Join(dir, entry.Name(), results.RunFile)); err == nil {
			records = append(records, record)
		}
	}
	origin := tables.Origin(records...)
	return origin.Time, origin.Version
}
