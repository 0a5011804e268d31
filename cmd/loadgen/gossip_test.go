package main

import (
	"encoding/csv"
	"encoding/json"
	"strings"
	"testing"

	"slotbench/internal/app/experiment/gossip"
	"slotbench/internal/testkit"
)

func TestGossipFormats(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	flags := []string{"gossip", "--simulate", "5", "--processes", "0", "--slots", "1024", "--node-timeout", "1s"}
	for format, check := range map[string]func(out string) bool{
		"table":    func(out string) bool { return strings.Contains(out, "simulated") && strings.Contains(out, "1,024") },
		"markdown": func(out string) bool { return strings.Contains(out, "| 5     | simulated |") },
		"json": func(out string) bool {
			var rows []gossip.Row
			return json.Unmarshal([]byte(out), &rows) == nil && len(rows) == 2 && rows[0].Slots == 16384 && rows[1].Slots == 1024 && rows[1].Times < 1
		},
		"csv": func(out string) bool {
			lines, err := csv.NewReader(strings.NewReader(out)).ReadAll()
			return err == nil && len(lines) == 2 && lines[0][2] == "nodes"
		},
	} {
		p := start(t, append(flags, "--format", format)...)
		if code := p.wait(); code != exitOK || !check(p.stdout.String()) {
			t.Errorf("%s: exit %d\n%s%s", format, code, p.stdout.String(), p.stderr.String())
		}
	}
	for want, flags := range map[string][]string{
		"nothing is left": {"--simulate", "0", "--processes", "0"},
		"want 3 to 1000":  {"--simulate", "2"},
		"want 3 to 64":    {"--processes", "65"},
		"want reference,": {"--target", "local:dragonfly"},
		"want 1s to 1m":   {"--node-timeout", "10ms"},
		"want table, csv": {"--format", "xml"},
	} {
		p := start(t, append([]string{"gossip"}, flags...)...)
		if code := p.wait(); code != exitUsage || !strings.Contains(p.stderr.String(), want) {
			t.Errorf("%v: exit %d, want %q:\n%s", flags, code, want, p.stderr.String())
		}
	}
}
