package report

import (
	"io"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/tables"
)

// This file keeps the released names for the rows and tables of loadgen's
// experiments. They only forward to package tables, which documents the fields.
// Nothing else in this package uses them, and new experiments add nothing here.

// MigrationRow is a row of loadgen migrate: the cost of moving slots in one run.
type MigrationRow = tables.MigrationRow

// Migrations writes rows as a table.
func Migrations(w io.Writer, rows []MigrationRow, o Options) error {
	s := MigrationsSection(rows)
	s.Notes = append(s.Notes, recordsLines(o)...)
	return o.write(w, &human.Document{Sections: []human.Section{s}}, false)
}

// MigrationsSection returns the table of Migrations.
func MigrationsSection(rows []MigrationRow) Section { return tables.AllMigrationColumns(rows) }

// MigrationsCSV writes rows as CSV. The columns are named after the JSON fields.
func MigrationsCSV(w io.Writer, rows []MigrationRow) error { return output.WriteRows(w, rows) }

// GossipRow is a row of loadgen gossip: the cost of the cluster bus for one size of cluster.
type GossipRow = tables.GossipRow

// Gossip writes rows as a table, in Markdown or for a terminal.
func Gossip(w io.Writer, rows []GossipRow, markdown bool, o Options) error {
	return o.write(w, tables.Gossip(rows, human.Origin{}), markdown)
}

// GossipCSV writes rows as CSV. The columns are named after the JSON fields.
func GossipCSV(w io.Writer, rows []GossipRow) error { return output.WriteRows(w, rows) }

// The values of OperatorTask.Task that reports treat specially.
const (
	CreateCluster = tables.CreateCluster
	AddNode       = tables.AddNode
	RemoveNode    = tables.RemoveNode
	MoveSlots     = tables.MoveSlots
	RestartNodes  = tables.RestartNodes
	LoseNode      = tables.LoseNode
	ReplaceNode   = tables.ReplaceNode
)

// OperatorTask is a row of loadgen operate: the cost of one task on one system.
type OperatorTask = tables.OperatorTask

// OperatorTasksCSV writes the tasks as CSV. The columns are named after the JSON fields.
func OperatorTasksCSV(w io.Writer, rows []OperatorTask) error { return output.WriteRows(w, rows) }

// IdleCluster holds the costs of a cluster without load.
type IdleCluster = tables.IdleCluster

// SlotCountCost holds the costs and the throughput of a cluster with a given number of slots.
type SlotCountCost = tables.SlotCountCost

// OperatingCosts is the result of loadgen operate. It is no alias, since Write takes Options.
type OperatingCosts struct {
	Idle               []IdleCluster   `json:"idle"`
	Tasks              []OperatorTask  `json:"tasks"`
	SlotCounts         []SlotCountCost `json:"slot_counts,omitempty"`
	NodeTimeoutSeconds float64         `json:"node_timeout_seconds,omitempty"`
}

// Write writes the costs as tables, in Markdown or for a terminal, and then the commands.
func (all *OperatingCosts) Write(w io.Writer, markdown bool, o Options) error {
	doc := all.Document()
	tasks := doc.Section(tables.HeadlineID)
	tasks.Notes = append(tasks.Notes, recordsLines(o)...)
	return o.write(w, doc, markdown)
}

// Document returns what Write writes.
func (all *OperatingCosts) Document() *Document {
	costs := tables.OperatingCosts{Idle: all.Idle, Tasks: all.Tasks, SlotCounts: all.SlotCounts, NodeTimeoutSeconds: all.NodeTimeoutSeconds}
	return costs.Document()
}

// CapacityRow is a trial of loadgen capacity, with the system that it measured.
type CapacityRow struct {
	System string                `json:"system"`
	Curve  bool                  `json:"curve"`
	Trial  results.CapacityTrial `json:"trial"`
}

// CapacityCSV writes a line for each trial. The columns are named after the JSON fields.
func CapacityCSV(w io.Writer, rows []CapacityRow) error { return output.WriteRows(w, rows) }

// Capacity writes the result of a capacity search, with the given sentence as its summary.
func Capacity(w io.Writer, c *results.Capacity, sentence string, o Options) error {
	doc := CapacityDocument(c, sentence)
	doc.Sections = append(doc.Sections, human.Section{Notes: pathLines(o)})
	return o.write(w, doc, false)
}

// CapacityDocument returns what Capacity writes.
func CapacityDocument(c *results.Capacity, sentence string) *Document {
	return tables.Capacity(c, sentence)
}

// CalibrationFile writes the load generator's maximum rate and its own response times.
func CalibrationFile(w io.Writer, c *results.CalibrationFile, o Options) error {
	return o.write(w, tables.Calibration(c, o.Path), false)
}

func recordsLines(o Options) []human.Line {
	if o.Path == "" {
		return nil
	}
	return human.Say("Records: " + o.Path)
}

// write writes a document as Markdown, or else for a terminal.
func (o Options) write(w io.Writer, doc *human.Document, markdown bool) error {
	if markdown {
		return doc.Markdown(w)
	}
	return doc.Terminal(w, o.style())
}
