package compare

import (
	"os"
	"strings"
	"testing"

	"slotbench/results/assess"
)

// TestManualListsEveryMetric checks that the manual's table of metrics has every
// name that a gate accepts.
func TestManualListsEveryMetric(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Metrics\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, metric := range assess.Metrics {
		family, _, _ := strings.Cut(metric.Name, ".")
		if !strings.Contains(section, "`"+metric.Name+"`") && !strings.Contains(section, "`"+family+".p99` and so on") {
			t.Errorf("the section Metrics of metrics.md lacks %s", metric.Name)
		}
	}
}
