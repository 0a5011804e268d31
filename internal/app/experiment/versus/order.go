package versus

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/results/compare"
)

// OrderFile is the name of a file in a comparison's folder. It lists the runs
// of each side.
const OrderFile = rundir.OrderFile

// maxOrderBytes is the maximum size of an order.json.
const maxOrderBytes = 1 << 20

// order is the content of order.json.
type order struct {
	Schema   int                `json:"schema"`
	Seed     uint64             `json:"seed"` // seed for the random order of the runs
	Sides    []orderSide        `json:"sides"`
	Subjects map[string]Subject `json:"subjects,omitempty"` // of a Part

	label string // of a Part, or ""
}

// labelled returns the name of a JSON file of the Part with a label: order-100.json.
func labelled(file, label string) string {
	if label == "" {
		return file
	}
	return strings.TrimSuffix(file, ".json") + "-" + label + ".json"
}

// orderSide is one side of a comparison. Runs lists the folders of its runs, in
// the order in which they were made.
type orderSide struct {
	Name string   `json:"name"`
	Runs []string `json:"runs"`
	// Capacity is the highest rate of this side, measured in a short run
	// before the comparison. 0 means that there was no such run.
	Capacity float64 `json:"capacity_per_sec,omitempty"`
	Failure  string  `json:"failure,omitempty"` // why it got no further runs
}

// orderSchema is the version of the format of order.json.
const orderSchema = 1

// parseOrder parses an order.json. It returns an error if a run's folder is
// outside the folder of the file.
func parseOrder(text []byte) (*order, error) {
	if len(text) > maxOrderBytes {
		return nil, fmt.Errorf("longer than %d bytes", maxOrderBytes)
	}
	var o order
	if err := json.Unmarshal(text, &o); err != nil {
		return nil, err
	}
	switch {
	case o.Schema < 1:
		return nil, errors.New(`not an order of runs: no "schema"`)
	case o.Schema > orderSchema:
		return nil, fmt.Errorf("schema %d is newer than this program, which reads up to %d", o.Schema, orderSchema)
	}
	runs := 0
	for _, side := range o.Sides {
		for _, run := range side.Runs {
			if !filepath.IsLocal(run) {
				return nil, fmt.Errorf("run %q lies outside of the folder", run)
			}
			runs++
		}
	}
	if runs > maxRunFolders {
		return nil, fmt.Errorf("%d runs exceed the limit of %d", runs, maxRunFolders)
	}
	return &o, nil
}

// readOrder returns a report with only the sides that an order file lists, with the records of their runs.
func readOrder(dir, label string) (*Report, error) {
	path := filepath.Join(dir, labelled(OrderFile, label))
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, app.Usage(err)
	}
	o, err := parseOrder(text)
	if err != nil {
		return nil, app.Usagef("%s: %w", path, err)
	}
	sides := make([]compare.Side, len(o.Sides))
	for i, side := range o.Sides {
		runs, err := rundir.ReadRuns(lists.Map(side.Runs, func(run string) string { return filepath.Join(dir, run) }), nil)
		if err != nil {
			return nil, err
		}
		sides[i] = compare.Side{Name: side.Name, Capacity: side.Capacity, Runs: runs, Failure: side.Failure}
	}
	return &Report{Sides: NumberSameNames(sides), Subjects: o.Subjects, Folder: dir}, nil
}

// write writes order.json, and replaces the previous file if there is one.
func (o *order) write(dir string) error {
	return rundir.WriteJSON(filepath.Join(dir, labelled(OrderFile, o.label)), o)
}
