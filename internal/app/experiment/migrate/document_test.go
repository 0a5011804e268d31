package migrate

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/results/tables"
)

func TestMovesStandSideBySide(t *testing.T) {
	move := func(strategy string, seconds float64) tables.Move {
		m := tables.Move{MigrationRow: tables.MigrationRow{Target: "local:valkey", Keys: 700, ValueBytes: 1024}}
		m.Fill(&results.Record{
			Config: results.Config{Target: "local:valkey"}, Target: results.Target{Product: "valkey", Version: "9.1.0"},
			Totals: results.Totals{Requests: 1000}, Verdict: results.Verdict{Status: results.Valid},
			Migrations: []results.Migration{{Strategy: strategy, Slots: 2, Seconds: seconds, Legs: 5, ProbeRequests: 20}, {Slots: 2, Seconds: seconds}}, // as older releases moved
		})
		return m
	}
	failed := tables.Move{MigrationRow: tables.MigrationRow{Target: "local:redis", Strategy: "atomic", Keys: 700, Error: "it is too old"}}
	r := &Report{Rows: []tables.Move{move("key-by-key", 2), move("atomic", 0.5), failed}}
	var out strings.Builder
	if err := r.Output().Write(&out, report.FormatTable, human.Style{Width: 80}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"migration time 2.00 s 500 ms –", "method key by key atomic –", "VALID VALID no result*", "* it is too old",
		"median of up to 5 moves", "probes added up to 20.00 ops/s"} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("want %q in:\n%s", want, &out)
		}
	}
}

func TestRowFailsWithAnyMove(t *testing.T) {
	for want, record := range map[string]*results.Record{
		"BUSYKEY":       {Migrations: []results.Migration{{}, {Error: "BUSYKEY"}}},
		"a slot stayed": {Migrations: []results.Migration{{}}, Harm: []string{"a slot stayed"}},
		"":              {Migrations: []results.Migration{{}, {}}},
	} {
		var row tables.MigrationRow
		if row.Fill(record); row.Error != want {
			t.Errorf("the row has the error %q, want %q", row.Error, want)
		}
	}
}
