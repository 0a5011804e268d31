package rundir

import (
	"path/filepath"
	"strings"

	"slotbench/results"
)

// OrderFile is the file in a comparison's folder that lists the runs of each side.
const OrderFile = "order.json"

// MarkChosenRate sets Config.RateChosen in the record at a path, if it belongs to a comparison
// whose pilots chose the rate. Releases that stored no figures called such a rate given.
func MarkChosenRate(path string, record *results.Record) {
	if record.Config.RateFrom != "given" || len(record.Figures) > 0 {
		return
	}
	var order struct {
		Sides []struct {
			Peak float64 `json:"capacity_per_sec"`
		} `json:"sides"`
	}
	err := ReadJSON(filepath.Join(strings.TrimSuffix(path, results.RunFile), "..", OrderFile), &order)
	if err == nil && len(order.Sides) > 0 && order.Sides[0].Peak > 0 { // most runs belong to no comparison
		record.Config.RateChosen = true
	}
}
