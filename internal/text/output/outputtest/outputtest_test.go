package outputtest

import (
	"maps"
	"testing"
)

func TestCheckFindsPlantedFaults(t *testing.T) {
	const origin, manual = "db · 2026-01-02 03:04 UTC · slotbench v1", "`p99_us`"
	good := map[string]string{
		"table": "p99", "csv": "a\n1\n", "csv-summary": "p99_us\n2\n3\n", "markdown": origin, "html": origin,
		"json": `{"notices":[],"runs":[{"p50":1,"p99":2},{"p50":1,"p99":3}]}`,
	}
	if err := Check(good, manual); err != nil {
		t.Fatal(err)
	}
	for _, fault := range []struct{ format, text string }{
		{"table", ""},
		{"csv", "a\n"},
		{"csv-nodes", "a\n" + UserText + "\n"},
		{"csv-summary", "p99_us\n1\n3\n"},
		{"csv-summary", "tail_us\n2\n"},
		{"json", `{"p99":[2,3]}`},
		{"markdown", "# Run"},
		{"markdown", origin + UserText},
		{"html", origin + UserText},
	} {
		outputs := maps.Clone(good)
		outputs[fault.format] = fault.text
		if Check(outputs, manual) == nil {
			t.Errorf("%s: %q passed", fault.format, fault.text)
		}
	}
}
