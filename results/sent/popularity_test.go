package sent

import (
	"encoding/json"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

func TestPopularity(t *testing.T) {
	for name, test := range map[string]struct{ workload, line, column string }{
		"replay":  {workload: `{"files": "monitor.log"}`},
		"default": {workload: `{"families": [{}]}`, column: "uniform"},
		"uniform": {workload: `{"popularity": {"kind": "uniform"}, "families": [{}]}`, column: "uniform"},
		"parameters": {
			workload: `{"popularity": {"kind": "hotspot", "data": 0.001, "requests": 0.99}, "families": [{}, {}]}`,
			line:     "hotspot (0.1 % of the keys get 99 %)",
			column:   "hotspot (0.1 % of the keys get 99 %)",
		},
		"a family's own": {
			workload: `{"popularity": {"kind": "zipf"}, "families": [{}, {"popularity": {"kind": "sequential"}}]}`,
			line:     "zipf 0.99 and sequential",
			column:   "zipf 0.99; sequential",
		},
		"a table": {workload: `{"families": [{"hot": "a table"}]}`, line: "uniform with hot keys", column: "uniform with hot keys"},
		"many": {
			workload: `{"families": [{}, {"hot": "a table"}, {"popularity": {"kind": "latest"}}]}`,
			line:     "3 key distributions",
			column:   "uniform; uniform with hot keys; latest 0.99",
		},
		"lines": {
			workload: `{"commands": {"send": [{"command": "PING"}, {"transaction": ["GET {key:1}"], "popularity": {"kind": "walk"}}]}}`,
			line:     "walk",
			column:   "walk",
		},
	} {
		rec := &results.Record{Name: name}
		if err := json.Unmarshal([]byte(test.workload), &rec.Config.Workload); err != nil {
			t.Fatal(err)
		}
		if got := Popularity(rec); got != test.line {
			t.Errorf("%s: the line has %q, want %q", name, got, test.line)
		}
		if got := lists.ValueOr(allDistributions(rec).(*string), ""); got != test.column {
			t.Errorf("%s: the column has %q, want %q", name, got, test.column)
		}
	}
}
