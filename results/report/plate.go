package report

import (
	"html/template"
	"slices"

	"slotbench/internal/human"
	"slotbench/results"
	"slotbench/results/report/chart"
)

// plate is a picture that needs no interaction, with a table of the same
// content.
type plate struct {
	id, title string
	picture   chart.Picture
	table     *human.Table
}

// sectionPlates returns the plates for a section of a record's report. Their IDs
// begin with prefix.
func sectionPlates(rec *results.Record, section, prefix string) []*plate {
	var all []*plate
	switch section {
	case sectionCertificate:
		all = []*plate{spreadPlate(rec, prefix+"certificate")}
	case sectionClient:
		all = []*plate{meanPlate(rec, prefix+"mean"), floorPlate(rec, prefix+"calibration")}
	}
	return slices.DeleteFunc(all, func(p *plate) bool { return p == nil })
}

// still is a plate that was drawn for the page's template. It has no table if
// the section already has one.
type still struct {
	ID, Title    string
	Wide, Narrow template.HTML
	Table        *pageTable
}

// draw draws a plate for both screen widths.
func (p plate) draw() still {
	return still{
		ID: p.id, Title: p.title, Table: newPageTable(p.title, p.table),
		Wide: template.HTML(p.picture.Draw(wideChart)), Narrow: template.HTML(p.picture.Draw(narrowChart)),
	}
}
