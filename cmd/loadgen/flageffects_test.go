package main

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/results"
)

// inUse is an existing cluster that holds a key of the user's.
const inUse = "redis://used.invalid"

// witness holds what the system of a run has seen, next to the run's record.
type witness struct {
	*results.Record
	options  system.Options
	system   *fake.System
	preload  *seenLoad
	warmup   *seenLoad
	measured *seenLoad
}

type seenLoad struct {
	request.Load
	keys    []string // of all requests
	writes  int
	value   []byte // of the last SET
	options string // of the last SET
}

// witnessRun makes a run of 400 requests, unless its flags say otherwise.
func witnessRun(t *testing.T, flags string) *witness {
	t.Helper()
	w := new(witness)
	open := func(o system.Options) (system.Simulated, error) {
		w.options = o
		return systems{sysA: {w.watch}, existing: {w.watch}, inUse: {w.watch, fullDestination}}.open(o)
	}
	if !strings.Contains(flags, "--phase") {
		flags = "--rate 400 --duration 1s " + flags
	}
	const line = "run --warmup 1s --migrate 0 --pause-probes off --arrival constant --files=false --format csv-summary" + fewKeys
	w.Record = simulate(t, open, line+flags).exits(exitOK).record()
	return w
}

func (w *witness) watch(s *fake.System) {
	w.system = s
	var seen *seenLoad
	s.Driver.Begins = func(load request.Load) {
		seen = &seenLoad{Load: load}
		if w.preload == nil {
			w.preload = seen
		} else if load.Nanos > 0 {
			w.warmup, w.measured = w.measured, seen
		}
	}
	s.Driver.Fail = func(r *request.Request) string {
		seen.keys = append(seen.keys, string(r.Key()))
		if words := resp.SplitCommands(r.Frame)[0]; string(words[0]) == "SET" {
			seen.writes++
			seen.value = bytes.Clone(words[2])
			seen.options = string(bytes.Join(words[3:], []byte(" ")))
		}
		return ""
	}
}

func seconds(nanos int64) float64 { return time.Duration(nanos).Seconds() }

// TestFlagsTakeEffect follows flags to both ends: the system and the record.
func TestFlagsTakeEffect(t *testing.T) {
	onOneCPU(t)
	type all = []any
	for _, c := range []struct {
		flags string
		want  any // each of the values
		got   func(w *witness) all
	}{
		{"--rate 640", 640, func(w *witness) all {
			return all{len(w.warmup.keys), len(w.measured.keys), w.Config.RatePerSec, w.Totals.Requests, w.Sent.Requests}
		}},
		{"--duration 3s", 3, func(w *witness) all { return all{seconds(w.measured.Nanos), w.Config.DurationSeconds} }},
		{"--warmup 3s", 3, func(w *witness) all { return all{seconds(w.warmup.Nanos), w.Config.WarmupSeconds} }},
		{"--timeout 9s", 9, func(w *witness) all { return all{seconds(w.measured.DrainNanos), w.Config.DrainSeconds} }},
		{"-n 77", 77, func(w *witness) all { return all{len(w.measured.keys), w.Config.Requests, w.Totals.Requests} }},
		{"-n 77 --rate 0 --arrival closed --warmup 0s", 77, func(w *witness) all { return all{len(w.measured.keys), w.Totals.Requests} }},
		{"-c 7", 7, func(w *witness) all { return all{w.warmup.Connections, w.measured.Connections, w.Config.Connections} }},
		{"-P 7", 7, func(w *witness) all { return all{w.warmup.Pipeline, w.measured.Pipeline, w.Config.Pipeline} }},
		{"--threads 3", 3, func(w *witness) all { return all{w.Config.Threads} }},
		{"--reconnect-every 7", 7, func(w *witness) all { return all{w.measured.Churn.Every, w.Config.ReconnectEvery} }},
		{"--connect-ramp 500ms", 0.5, func(w *witness) all { return all{seconds(w.measured.Churn.RampNanos), w.Config.RampSeconds} }},
		{"--rate 0 --arrival closed --wait-time 250ms", 0.25, func(w *witness) all {
			return all{seconds(w.warmup.Streams[0].Waits.After(0)), seconds(w.measured.Streams[0].Waits.After(0)), w.Config.WaitTime.MaxSeconds}
		}},
		{"--fill-misses", true, func(w *witness) all { return all{w.measured.Refill != nil, w.Config.FillMisses} }},
		{"--keys 77", 77, func(w *witness) all { return all{w.system.Keys(), w.Config.Keys, w.Preload.Requests} }},
		{"--value-size 77", 77, func(w *witness) all { return all{len(w.preload.value), len(w.measured.value)} }},
		{"--ratio 1:0", 400, func(w *witness) all { return all{w.measured.writes, w.Operations[0].Requests} }},
		{"--popularity 50", 1, func(w *witness) all { return all{len(slices.Compact(w.measured.keys)), w.Skew.SlotsUsed} }},
		{"--ttl 77s", "PX 77000", func(w *witness) all { return all{w.measured.options} }},
		{"--interval 100ms", 10, func(w *witness) all { return all{len(w.Intervals)} }},
		{"--label commit=abc", "abc", func(w *witness) all { return all{w.Labels["commit"]} }},
		{"--nodes 5", 5, func(w *witness) all { return all{w.options.Nodes, len(w.Nodes)} }},
		{"--server-arg 'hz 7'", "[hz 7]", func(w *witness) all { return all{w.options.ServerArgs, w.Config.ServerArgs} }},
		{"--replicas 1 --read-from replica --ratio 0:1", 400, func(w *witness) all {
			return all{w.Replicas[0].Ops + w.Replicas[1].Ops + w.Replicas[2].Ops, w.Totals.Hits}
		}},
		{"--migrate 7", 7, func(w *witness) all {
			to := w.Nodes[2]
			return all{w.system.Owners.Slots(2) - to.SlotsStart, to.Slots - to.SlotsStart, w.Migrations[0].Slots, w.Config.MigrateSlots}
		}},
		{"--migrate 8", 0.5, func(w *witness) all { return all{float32(w.Events[0].AtSeconds), w.Config.MigrateAtShare} }},
		{"--phase steady,for=1s,rate=64 --phase steady,for=2s,rate=128", 256, func(w *witness) all {
			return all{len(w.measured.keys), w.Totals.Requests - 64}
		}},
		{"--preload-rate 50", 6, func(w *witness) all { return all{math.Round(w.Preload.Seconds)} }},
		{existing + " --migrate 7", 0, func(w *witness) all { return all{w.system.Keys(), w.system.Owners.Slots(2) - w.Nodes[2].SlotsStart} }},
		{inUse + " --allow-data --rate 50", 6, func(w *witness) all { return all{math.Round(w.Preload.Seconds)} }},
		{existing + " --keep", 300, func(w *witness) all { return all{w.system.Keys()} }},
		{existing + " --keep --key-prefix my:", "my:", func(w *witness) all { return all{w.measured.keys[0][:3], w.Config.KeyPrefix} }},
	} {
		t.Run(c.flags, func(t *testing.T) {
			got := c.got(witnessRun(t, c.flags))
			if slices.ContainsFunc(got, func(v any) bool { return fmt.Sprint(v) != fmt.Sprint(c.want) }) {
				t.Errorf("got %v, want %v each", got, c.want)
			}
		})
	}
}

// TestFlagsOfExperimentsTakeEffect looks at the lengths of the loads that a system gets.
func TestFlagsOfExperimentsTakeEffect(t *testing.T) {
	onOneCPU(t)
	const search = "capacity --slo p90<50ms --searches 1 --curve 0 --resolution 0.3 --trial 700ms "
	for line, want := range map[string][]time.Duration{
		search + "--warmup 130ms": {130 * ms, 700 * ms, 7000 * ms},
		search + "--hold 1700ms":  {1700 * ms},
		sweepLine + "--vary pipeline=1,2 --turns 0 --duration 700ms --warmup 130ms --rate 100": {130 * ms, 700 * ms},
		sweepLine + "--vary pipeline=1,2 --turns 130ms":                                        {130 * ms},
	} {
		var seen sync.Map
		watch := func(s *fake.System) {
			s.Driver.Begins = func(load request.Load) { seen.Store(time.Duration(load.Nanos), true) }
		}
		simulate(t, systems{sysA: {limit(500), watch}}.open, line+fewKeys+"-c 2").exits(exitOK)
		for _, length := range want {
			if _, ok := seen.Load(length); !ok {
				t.Errorf("%s: no load took %s", line, length)
			}
		}
	}
}

func TestOnlyTheSeedChoosesTheRequests(t *testing.T) {
	t.Parallel()
	first := witnessRun(t, "")
	if slices.Equal(first.warmup.keys, first.measured.keys) {
		t.Error("the warm-up has sent the requests of the measurement")
	}
	for flags, same := range map[string]bool{"--warmup 0s -c 3 --nodes 2": true, "--seed 2": false} {
		w := witnessRun(t, flags)
		if slices.Equal(w.measured.keys, first.measured.keys) != same || (w.Sent.Digest == first.Sent.Digest) != same {
			t.Errorf("%s: want the same keys and digest: %t", flags, same)
		}
	}
}

func TestCommandThatReachesOneKey(t *testing.T) {
	t.Parallel()
	for flags, warns := range map[string]bool{
		"'SET user:{id} v'": true, "'SET user:%d v'": true, "'SET user v' --keys 500": true,
		"'SET user v'": false, "'SET user {n}' --keys 500": false,
	} {
		rec := simulate(t, systems{sysA: nil}.open, "run --rate 200 --duration 1s --migrate 0 --files=false --command "+flags).exits(exitOK).record()
		warned := slices.ContainsFunc(rec.Notices, func(n notice.Notice) bool { return n.Code == "keys_unreached" })
		if warned != warns || rec.ReachableKeys == nil || *rec.ReachableKeys != 1 {
			t.Errorf("%s: want one key, and a warning: %v; got %v", flags, warns, rec.Notices)
		}
	}
}
