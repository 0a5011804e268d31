package assess

import (
	"testing"

	"slotbench/results"
)

func TestOnlyAnOlderSkewWithAMigrationIsOutdated(t *testing.T) {
	for _, method := range []string{"", results.SkewOfSlotMap} {
		for migrations := range 2 {
			rec := &results.Record{Migrations: make([]results.Migration, migrations), Skew: results.Skew{Method: method}}
			if why := OutdatedSkew(rec); (why != "") != (method == "" && migrations > 0) {
				t.Errorf("method %q, %d migrations: got %q", method, migrations, why)
			}
		}
	}
}
