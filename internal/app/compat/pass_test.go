package compat

import (
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/workloads"
)

func TestEachPassDrawsNewKeys(t *testing.T) {
	const passes, requests = 3, 20
	for _, args := range []string{"-t set,get", "--sequential -t set,get", "--sequential set k:__rand_int__ v"} {
		line, err := Benchmark(ValkeyBenchmark, strings.Fields("-l -c 1 -n 20 -r 100000000 "+args), nil, time.Unix(1, 0))
		if err != nil {
			t.Fatal(err)
		}
		keys := map[string]bool{}
		for i := range passes * len(line.Runs) {
			w, err := line.InPass(line.Runs[i%len(line.Runs)].Spec, i/len(line.Runs)).Compile(workloads.Options{Streams: 1})
			if err != nil {
				t.Fatal(err)
			}
			var r request.Request
			for stream, n := w.Stream(0), 0; n < requests && stream.Next(&r); n++ {
				keys[string(r.Key())] = true
			}
		}
		if want := passes * requests * len(line.Runs); len(keys) != want {
			t.Errorf("%s: %d different keys, want %d", args, len(keys), want)
		}
	}
}
