package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/output"
	"slotbench/results"
)

func TestReportsShowTheSeries(t *testing.T) {
	with, without := measured(), measured()
	with.Events = []results.Event{{Name: "command", AtSeconds: 1}}
	with.NodeSeries = &results.NodeSeries{StepSeconds: 1, Seconds: 2.25, Nodes: []results.NodeHistory{{
		Addr: "a:1", CPUs: []*float64{nil, new(0.25)}, CommandsPerSec: []*float64{new(7.0), nil}, MemoryBytes: []*float64{nil, new(5e10)},
	}}}
	without.NodeSeries = &results.NodeSeries{Missing: "agents sent the load"}
	for format, wants := range map[string][]string{
		output.HTML:       {"CPU by node over time", "Commands by node over time", "Memory by node over time", "Throughput over time, by system", "own checks"},
		output.Table:      {"no series by node: agents sent the load"},
		output.JSON:       {`"cpus": [null,0.25]`},
		"csv-node-series": {"node,replica,at_s,duration_s,server_cpus,commands_per_s,memory_bytes,keys\n", "a:1,false,0,1,,7,,\n", "a:1,false,1,1.25,0.25,,50000000000,\n"},
	} {
		var out strings.Builder
		if err := WriteRuns(&out, format, []*results.Record{with, without}, nil, Options{}); err != nil {
			t.Fatal(err)
		}
		for _, want := range wants {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s lacks %q", format, want)
			}
		}
	}
}

func TestTheChartsByNodeFollowThoseOverTime(t *testing.T) {
	rec := measured()
	rec.Events = []results.Event{{Name: "command", AtSeconds: 1}}
	rec.NodeSeries = &results.NodeSeries{StepSeconds: 1, Seconds: 2, Nodes: []results.NodeHistory{{Addr: "a:1", CPUs: []*float64{new(0.5), new(0.25)}}}}
	_, rest, _ := strings.Cut(pageOf(t, rec), `id="d-throughput"`)
	between, after, found := strings.Cut(rest, `id="d-nodes-cpu"`)
	if !found || strings.Count(between, "<figure") != 1 || strings.Contains(between, "<h2") || !strings.Contains(after, "own checks") {
		t.Errorf("want the CPUs right below the throughput, and the method below them; found them: %t", found)
	}
}
