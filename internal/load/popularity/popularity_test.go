package popularity

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

func TestWordsForARecordedPopularity(t *testing.T) {
	for recorded, want := range map[string]string{
		`{}`:               "uniform",
		`{"kind": "walk"}`: "walk",
		`{"kind": "zipf"}`: "zipf 0.99",
		`{"kind": "zipf", "exponent": 0, "in_order": true}`:                "zipf 0 in order",
		`{"kind": "hotspot", "data": 0.001, "requests": 0.99}`:             "hotspot (0.1 % of the keys get 99 %)",
		`{"kind": "hotspot", "data": 1e-7, "requests": 0.07}`:              "hotspot (0.00001 % of the keys get 7 %)",
		`{"kind": "exponential"}`:                                          "exponential (fraction 85.7 % and percentile 95)",
		`{"kind": "gaussian", "mean": 0}`:                                  "gaussian (mean 0 % and stddev 16.6667 %)",
		`{"kind": "key-range", "key_ranges": 3, "terms": [1, -0.5, 0, 0]}`: "key-range (3 ranges with the terms [1 -0.5 0 0])",
	} {
		var fields Fields
		if err := json.Unmarshal([]byte(recorded), &fields); err != nil {
			t.Fatal(err)
		}
		if got := fields.String(); got != want {
			t.Errorf("%s: got %q, want %q", recorded, got, want)
		}
	}
}

func TestWordsNameEveryParameter(t *testing.T) {
	for _, kind := range Kinds {
		byDefault := Fields{KindField: kind.Name}.String()
		if strings.Contains(byDefault, "%!") {
			t.Errorf("%s: Words does not fit the parameters: %s", kind.Name, byDefault)
		}
		for _, p := range kind.Parameters {
			changed := Fields{KindField: kind.Name, p.Name: p.Default + 0.01}
			if changed.String() == byDefault {
				t.Errorf("%s: %q does not name the parameter %s", kind.Name, byDefault, p.Name)
			}
		}
	}
}

func TestManualHasEveryKind(t *testing.T) {
	const page = "docs/reference/workload-keys.md"
	text, err := os.ReadFile("../../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range Kinds {
		if !strings.Contains(string(text), "\n| `"+kind.Name+"` |") {
			t.Errorf("%s has no row for the kind %s", page, kind.Name)
		}
	}
}
