package gossip

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/human"
)

func TestGossipSaysWhyProcessesHaveNoJoinTime(t *testing.T) {
	for how, want := range map[string]bool{"redis 7.0.15": true, simulatedHow: false} {
		rows := []Row{{How: simulatedHow, Slots: 16384}, {How: how, Slots: 16384}}
		notes := document(rows, human.Origin{}).Sections[0].Notes
		got := slices.ContainsFunc(notes, func(l human.Line) bool { return strings.Contains(l.Text, "only in simulated clusters") })
		if got != want {
			t.Errorf("with a row of %s, the notes are %v", how, notes)
		}
	}
}
