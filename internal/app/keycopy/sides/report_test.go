package sides

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/testkit"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output/outputtest"
	"slotbench/targets/admin"
)

func TestReport(t *testing.T) {
	r := &Report{Source: outputtest.UserText, Target: "redis://new:6379", Began: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	r.finish(&keycopy.Summary{
		Keys: 1200, Bytes: 340_000, Kept: 7, Updated: 30, Took: 2 * time.Second, BytesPerSecond: 170_000, KeysPerSecond: 600,
		Verified: &keycopy.Verified{Same: 1197, Different: 3},
		Latency:  &keycopy.Latencies{Target: &keycopy.Latency{During: admin.Quantiles{Probes: 200, P99: time.Millisecond}}},
	}, errors.New("3 keys differ"))
	r.Tool = "v1"

	outputs := map[string]string{}
	for _, format := range Formats {
		var out strings.Builder
		if err := r.Output().Write(&out, format, human.Style{Width: 80}); err != nil {
			t.Fatal(err)
		}
		outputs[format] = out.String()
	}
	manual, err := os.ReadFile("../../../../docs/reference/reports.md")
	if err != nil {
		t.Fatal(err)
	}
	if err := outputtest.Check(outputs, string(manual)); err != nil {
		t.Error(err)
	}
	testkit.Golden(t, "testdata/report.txt", outputs["table"]+outputs["markdown"]+outputs["csv-summary"]+outputs["csv-latency"])
}
