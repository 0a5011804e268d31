package run_test

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/app/run"
	"slotbench/workloads"
)

func TestWhatSetsThePace(t *testing.T) {
	const (
		get     = "operations: [command: GET]\n"
		waits   = get + "run: {wait_time: 1s-3s, rate: 500, arrival: constant}"
		inserts = "operations: [{insert: true, steps: [command: SET, command: GET], iteration: %v}]"
		phases  = "\nphases: [{kind: steady, for: 1s, rate: '50'}]"
	)
	goRedis := run.Options{}
	goRedis.Client.Driver = "go-redis"
	for _, c := range []struct {
		file    string
		options run.Options
		want    string // arrival, longest wait, pipeline and notices; or a part of the error
	}{
		{waits, run.Options{}, "closed 3s 1 []"},
		{waits, run.Options{Rate: new(0.0)}, "closed 3s 1 []"},
		{waits, run.Options{WaitTime: "0"}, "closed 0s 1 []"},
		{waits, run.Options{Rate: new(9.0)}, "constant 0s 1 [wait_time_unused]"},
		{waits, run.Options{IsTrial: true}, "constant 0s 1 [wait_time_unused]"},
		{waits + phases, run.Options{}, "constant 0s 1 [wait_time_unused]"},
		{waits, run.Options{WaitTime: "1s", Rate: new(9.0)}, "--wait-time with --rate"},
		{waits, goRedis, "only the default driver has a wait time"},
		{get + "run: {rate: 500, pipeline: 16}" + phases, run.Options{WaitTime: "5s"}, "closed 5s 1 []"},
		{get + "run: {wait_time: 1s, pipeline: 16}", run.Options{}, "pipeline 16 with a wait time"},
		{get + "run: {rate: 0}", run.Options{IsTrial: true}, "poisson 0s 1 []"},
		{fmt.Sprintf(inserts, false), run.Options{}, "poisson 0s 1 [steps_may_overtake]"},
		{fmt.Sprintf(inserts, false), run.Options{Rate: new(0.0)}, "closed 0s 1 []"},
		{fmt.Sprintf(inserts, true), run.Options{}, "poisson 0s 1 []"},
		{fmt.Sprintf(inserts, true), goRedis, "iterations, which only the default driver sends"},
	} {
		spec, err := workloads.Parse("test.yaml", []byte("name: test\nkeys: 10\nfamilies: [{name: f, key: 'f:%d'}]\n"+c.file))
		if err != nil {
			t.Fatal(err)
		}
		c.options.Given = spec
		s, err := prepare(c.options)
		got := fmt.Sprint(err)
		if err == nil {
			var codes []any
			for _, n := range s.Plan.Notices {
				codes = append(codes, n.Code)
			}
			got = fmt.Sprintf("%s %s %d %v", s.Plan.Arrival, s.Plan.Wait.Max, s.Plan.Pipeline, codes)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s\ngives %q, want %q", c.file, got, c.want)
		}
	}
}
