package streamspec

import (
	"regexp"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/workloads"
)

var lifeInFrame = regexp.MustCompile(`(?:PX|PEXPIRE\r\n\S+\r\n\S+)\r\n\S+\r\n(\d+)`)

// lifeOf returns the milliseconds that a request gives its key, or "".
func lifeOf(r *request.Request) string {
	if found := lifeInFrame.FindSubmatch(r.Frame); found != nil {
		return string(found[1])
	}
	return ""
}

func TestWarmingLeavesTheLivesOfThePreload(t *testing.T) {
	spec, err := workloads.Parse("w.yaml", []byte(`
name: w
keys: 90
value_size: 8
families:
  - {name: page, key: "page:%d"}
  - {name: price, key: "price:%d"}
  - {name: log, key: "log:%d"}
operations:
  - {command: GET}
  - {command: SET, families: [price], ttl: 60s}
  - {command: APPEND, families: [log], ttl: 60500ms}
`))
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(workloads.Options{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	warming := &Warming{SteadyRate: 1, Requests: 3000}
	var r, fill request.Request
	alive := map[string]string{}
	for preload := w.PreloadFor(warming.SteadyRate, 0, 1); preload.Next(&r); {
		if life := lifeOf(&r); life != "1" {
			alive[string(r.Key())] = life
		}
	}
	check := func(write *request.Request) {
		if life, isAlive := alive[string(write.Key())]; !isAlive || lifeOf(write) != life {
			t.Fatalf("sent %q; alive: %t, for %q ms", write.Frame, isAlive, life)
		}
	}
	streams, err := NewMaker(w, 0, 0).Streams(&Spec{Streams: 1, Warming: warming}, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	refill := Refill(w, warming, 1, true)
	filled := map[string]bool{}
	for streams[0].Source.Next(&r) {
		if r.Write {
			check(&r)
		} else if refill(0, &r, &fill) {
			check(&fill)
			filled[string(fill.Key())] = true
		}
	}
	if len(filled) != len(alive) || len(alive) > 75 {
		t.Errorf("%d of 90 keys are alive, and %d were filled", len(alive), len(filled))
	}
}
