package balance

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/targets/admin"
)

func TestBalanceMetrics(t *testing.T) {
	m, err := NewMetrics("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m.observePlan(&Report{Report: &plan.Report{BalancedBy: []string{"bytes"},
		Before: plan.Outcome{Imbalance: map[string]float64{"bytes": 2.5}}, Plan: plan.Outcome{SlotsMoved: 3}}})
	two := admin.SlotRanges{{First: 5, Last: 6}}
	for _, l := range []admin.MoveLine{
		{Event: admin.EventMove, Slots: two}, {Event: admin.EventMoved, Slots: two[:1], Bytes: 1000}, {Event: admin.EventPaused, Seconds: 1.5},
		{Event: admin.EventDone, Latency: &admin.MoveLatency{Probes: 9, P50Millis: 1, P99Millis: 4}}, {Event: admin.EventMove, Slots: two},
	} {
		m.observeLine(&l)
	}
	answer, err := http.Get("http://" + m.server.Addr + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`moved_slots_total 2`, `moved_bytes_total 1000`, `left_slots 1`, `moving_slots 2`, `paused_seconds_total 1.5`,
		`max_over_target_ratio{by="bytes"} 2.5`, `probe_duration_seconds{quantile="0.99"} 0.004`,
	} {
		if !strings.Contains(string(text), "\nanalyze_balance_"+want+"\n") {
			t.Errorf("metric %s is missing from:\n%s", want, text)
		}
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
}
