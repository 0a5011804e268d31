package report

import (
	"slices"
	"strings"
	"testing"

	"slotbench/results"
)

func TestFidelityIsShownOnlyIfItMatters(t *testing.T) {
	for name, change := range map[string]func(*results.Record){
		"as requested": func(*results.Record) {},
		"fitted":       func(r *results.Record) { r.Config.Workload = map[string]any{"source": "fitted by analyze fit"} },
		"mix":          func(r *results.Record) { r.Certificate.Mix.Distance = 0.1 },
		"slots":        func(r *results.Record) { r.Certificate.Slots = &results.Distance{Distance: 0.4, ByChance: 0.3} },
		"exponent":     func(r *results.Record) { r.Certificate.Families[0].Exponent.Sent = 0.8 },
		"sizes":        func(r *results.Record) { r.Certificate.Families[0].ValueSizes.Sent = []float64{0, 0, 1} },
		"TTL": func(r *results.Record) {
			r.Certificate.Operations = []results.CertifiedOperation{{TTLSeconds: &results.AskedSent{Asked: 60, Sent: 6}, TTLMin: new(6.0), TTLMax: new(6.0)}}
		},
	} {
		rec := full()
		rec.Certificate = certified()
		family := rec.Certificate.Families[0]
		family.Ranks.Sent = family.Ranks.Asked
		family.ValueSizes.Sent = family.ValueSizes.Asked
		change(rec)
		files, err := Files(rec, "")
		if err != nil || !slices.ContainsFunc(files, func(f File) bool { return f.Name == "certificate.svg" }) {
			t.Errorf("%s: no picture (error: %v)", name, err)
		}
		for _, f := range files {
			shown := strings.Contains(string(f.Content), "Workload fidelity")
			if (f.Name == FileHTML || f.Name == FileMarkdown) && shown == (name == "as requested") {
				t.Errorf("%s: shown in %s: %t", name, f.Name, shown)
			}
		}
	}
}
