package capacity

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/sent"
)

func TestEachSystemHasItsLoad(t *testing.T) {
	small, large := planted("small", 3000), planted("large", 1000)
	small.Config = results.Config{Connections: 2, Keys: 200, ValueBytes: 100}
	large.Config = results.Config{Connections: 2, Keys: 200, ValueBytes: 900, FillMisses: true}
	r := &Report{Systems: []Record{small, large}, several: true}
	for format, parts := range map[string][]string{
		"markdown":    {"Load: 200 keys, 2 clients, pipeline 1\n", "Load of small: values of 100 B\n", "Load of large: values of 900 B, misses are filled\n"},
		"csv-summary": {",200,,100,,2,0,0,0,false,", ",200,,900,,2,0,0,0,true,"},
	} {
		var out strings.Builder
		if err := r.Output().Write(&out, format, human.Style{}); err != nil {
			t.Fatal(err)
		}
		for _, want := range parts {
			if !strings.Contains(strings.ReplaceAll(out.String(), "\u00a0", " "), want) {
				t.Errorf("%s lacks %q:\n%s", format, want, &out)
			}
		}
	}
}

func TestCommandLinesHaveOnlyTheKeysThatTheyReach(t *testing.T) {
	s := planted("a", 1000)
	s.Config = results.Config{Keys: 10_000, Workload: map[string]any{"commands": map[string]any{}}}
	for stored, want := range map[int64]string{0: "", 1: "1 key"} {
		s.ReachableKeys = stored
		if got := sent.Keys(s.asRun()); got != want {
			t.Errorf("with %d reachable keys in the record: got %q, want %q", stored, got, want)
		}
	}
}

func TestAgentsAreNamed(t *testing.T) {
	s := planted("a", 1000)
	s.Command = strings.Fields("loadgen capacity --listen :4222")
	if got := placement(s.asRun()); got != "load from agents" {
		t.Errorf("got %q", got)
	}
}
