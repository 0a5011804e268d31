package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"slotbench/internal/text/output"
	"slotbench/results"
)

// knownAtEnd lists the fields that an unfinished run lacks, and whose Go types cannot say so.
var knownAtEnd = []string{
	"client", "skew", "operations", "deliveries", "migrations", "events", "phases", "left_changed",
	"environment.steal_share", "environment.others_share", "environment.late_share", "environment.throttled_seconds",
	"totals.unknown", "totals.late", "totals.service_us",
	"nodes.slots", "nodes.slot_ranges", "nodes.keys", "nodes.keys_start",
	"nodes.ops", "nodes.ops_share", "nodes.response_us", "nodes.service_us",
}

var errNoOperations = errors.New("this format needs the figures of each operation, which an unfinished run lacks: use json, csv or hdrlog")

// blankUnknown empties the cells that a run lacks. prefix is the path of the row in its record.
func blankUnknown(rec *results.Record, prefix string, row output.Cells) output.Cells {
	for i, cell := range row {
		isWithin := func(path string) bool { return strings.HasPrefix(prefix+cell.Name+".", path+".") }
		if rec.Unfinished && slices.ContainsFunc(knownAtEnd, isWithin) {
			row[i].Text = ""
		}
	}
	return row
}

// writeUnfinished writes the JSON of an unfinished run, with null for what it lacks.
func writeUnfinished(w io.Writer, text []byte) error {
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // a seed has 64 bits
	if err := decoder.Decode(&tree); err != nil {
		return err
	}
	for _, path := range knownAtEnd {
		setNull(tree, path)
	}
	return writeJSON(w, "run record", tree)
}

func setNull(tree any, path string) {
	switch tree := tree.(type) {
	case []any:
		for _, element := range tree {
			setNull(element, path)
		}
	case map[string]any:
		if name, rest, nested := strings.Cut(path, "."); nested {
			setNull(tree[name], rest)
		} else {
			tree[name] = nil
		}
	}
}
