package report

import (
	"testing"

	"slotbench/internal/text/shell"
	"slotbench/results"
)

func TestHintAtAtomicMigration(t *testing.T) {
	// run returns the record of one system of a command line. Only version 8 has atomic migration.
	run := func(line, version string, flags ...string) *results.Record {
		return changed(migrated, func(r *results.Record) {
			r.Command, _ = shell.Split(line)
			r.Config.Target, r.Config.SystemFlags = "local:redis", flags
			r.Target.Product, r.Target.Version, r.Target.Strategies = "redis", version, nil
			if version == "8" {
				r.Target.Strategies = []string{atomic}
			}
			r.Migrations[0].Strategy = keyByKey
		})
	}
	const both = `loadgen local:redis 'local:redis --binary "my redis"'`
	for want, records := range map[string][]*results.Record{
		"loadgen local:redis -w 'a b' --strategy atomic":                          {run("./loadgen run --quiet local:redis --format md --files=false --out taken -w 'a b'", "8")},
		both + " --strategy atomic":                                               {run(both, "8"), run(both, "8", "--binary", "my redis")},
		`loadgen local:redis 'local:redis --binary "my redis" --strategy atomic'`: {run(both, "7"), run(both, "8", "--binary", "my redis")},
		"": {run("loadgen local:redis --strategy key-by-key", "8"), run("loadgen local:redis", "7")},
	} {
		got := ""
		for _, hint := range runsHeadline(records).atomicHint() {
			got += hint.Text + hint.Script
		}
		if want != "" {
			want = "Redis 8 can also move slots atomically:  " + want
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
