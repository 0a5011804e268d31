package costs

import (
	"encoding/json"
	"strings"
	"testing"

	"slotbench/results"
)

// TestTaskTimeLeavesOutWaits plants kills whose nodes stay down for a known time.
func TestTaskTimeLeavesOutWaits(t *testing.T) {
	for _, test := range []struct {
		events        []results.Event
		seconds, down float64
		takenOver     bool
	}{
		{[]results.Event{{Text: "at=2s kill node=1 for=15s", Seconds: 15.25}}, 0.25, 15, false},
		{[]results.Event{{Text: "at=2s kill node=1", Seconds: 6, Successor: "b"}, {Text: "at=9s replace-node node=1", Seconds: 1}}, 1, 6, true},
		{[]results.Event{{Text: "at=2s migrate slots=1 for=2s", Seconds: 2.5}}, 2.5, 0, false},
	} {
		var row OperatorTask
		row.Fill(&results.Record{Events: test.events})
		if row.Seconds != test.seconds || row.KeptDown != test.down || row.TakenOver != test.takenOver {
			t.Errorf("%s: got %+v, want %+v", test.events[0].Text, row, test)
		}
	}
}

// TestOperatingDifferences checks the notes for rows of this and of earlier releases.
func TestOperatingDifferences(t *testing.T) {
	for want, rows := range map[string][]OperatorTask{
		"r, gossip; r, raft: slots move atomically.": {
			{Control: "gossip", Task: MoveSlots, Strategy: "atomic"}, {Control: "raft", Task: MoveSlots, Strategy: "atomic"},
		},
		"r, gossip: slots move key by key (*)":     {{Control: "gossip", Task: MoveSlots}, {Control: "raft", Task: MoveSlots}},
		"r, raft: no service lasts for about 75 %": {{Control: "raft", Task: LoseNode, KeptDown: 9, TakenOver: true}},
		"r, raft: no replica took over":            {{Control: "raft", Task: LoseNode, KeptDown: 9}},
		"mostly a fixed wait":                      {{Control: "raft", Task: LoseNode}},
	} {
		for i := range rows {
			rows[i].Target = "r"
			rows[i].Product = "p"
		}
		stored, _ := json.Marshal(rows) // they have only plain fields
		if err := json.Unmarshal(stored, &rows); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join((&OperatingCosts{Tasks: rows}).differences(), "\n"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
