package trend

import (
	"os"
	"strings"
	"testing"
)

func TestTheManualShowsARealReport(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/trends.md")
	if err != nil {
		t.Fatal(err)
	}
	_, sample, _ := strings.Cut(string(page), "50 simulated nights:\n\n```text\n")
	sample, _, _ = strings.Cut(sample, "```")
	report := summary(t, analyse(t, nightly(50, upgraded)))
	if sample == "" || !strings.Contains(report, strings.Join(strings.Fields(sample), " ")) {
		t.Errorf("the sample in trends.md is not from this report:\n%s", report)
	}
}
