package migrate

import (
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/results/tables"
)

func TestTablesFitATerminalAndNameEveryMove(t *testing.T) {
	r := &Report{Rows: []tables.Move{{MigrationRow: tables.MigrationRow{
		Target: "local:valkey", Product: "valkey 9.1.0", Strategy: "key-by-key", Keys: 100_000, ValueBytes: 1024,
		Seconds: 0.0902, MBPerSec: 0.968, PauseMillis: new(18.8), Resolution: 2,
		P99BeforeUS: new(6070.0), P99AfterUS: new(30400.0), Moved: 12_345, Ask: 12_345, Verdict: results.ClientBound,
	}}}}
	var out strings.Builder
	if err := r.Output().Write(&out, report.FormatTable, human.Style{Width: 80}); err != nil {
		t.Fatal(err)
	}
	text := out.String()
	named := regexp.MustCompile(`local:valkey +key-by-key +100,000 `).FindAllString(text, -1)
	if len(named) != 3 || strings.Count(text, " target ") != 3 {
		t.Errorf("want three whole tables:\n%s", text)
	}
	for _, head := range tables.AllMigrationColumns(nil).Table.Heads() {
		if !strings.Contains(text, strings.TrimPrefix(head, "p99 ")) {
			t.Errorf("no column %q in\n%s", head, text)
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
