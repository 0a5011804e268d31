package workloads

import (
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

func TestRefusedPipelinesAndWatches(t *testing.T) {
	const commit = "{transaction: [DECR k]}"
	for steps, want := range map[string]string{
		"{pipeline: []}":                                                  "iteration[0].pipeline: is empty",
		"{pipeline: [GET a], name: page}":                                 "takes only when",
		"{pipeline: [GET a, FLUSHALL]}":                                   "iteration[0].pipeline[1].command: FLUSHALL",
		"{pipeline: [GET a, {wait: 1ms}]}":                                `no field "wait"`,
		"{pipeline: [WATCH k]}, " + commit:                                "WATCH must be a step of its own",
		"{transaction: [WATCH k]}":                                        "WATCH must be a step of its own",
		"WATCH k, WATCH j, " + commit:                                     "second WATCH",
		"WATCH k, UNWATCH, " + commit:                                     "UNWATCH is sent for you",
		"WATCH k, {pipeline: [" + commit + "]}":                           "take it out of the pipeline",
		"WATCH k, {transaction: [DECR k], outcomes: {sold: 1}}":           "they are committed and aborted",
		commit + ", {when: aborted, command: GET k}":                      "no earlier step has outcomes",
		"{pipeline: [{command: GET a, save: {x: 1}}, 'SET b {saved:x}']}": `no earlier step saves "x"`,
		"{pipeline: [{command: GET a, outcomes: {miss: null}}, {when: miss, command: GET b}]}": "no earlier step has outcomes",
	} {
		_, err := Parse("test.yaml", []byte("name: test\nkeys: 10\ncommands: {send: [iteration: ["+steps+"]]}"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v, want %q", steps, err, want)
		}
	}
}

func TestOperationsNameTheSyntaxThatHasPipelinesAndWatch(t *testing.T) {
	for _, operation := range []string{"{iteration: true, steps: [pipeline: [GET]]}", "{pipeline: [GET]}", "{command: WATCH}", "{command: 'WATCH {key}'}"} {
		_, err := Parse("test.yaml", []byte("name: test\nkeys: 10\nfamilies: [{name: f, key: 'f:%d'}]\noperations: ["+operation+"]"))
		if err == nil || !strings.Contains(err.Error(), "write the workload with commands") {
			t.Errorf("%s gives %v", operation, err)
		}
	}
}

// A retry's transaction has no condition of its own. It would commit without a guard if it were sent without its WATCH.
func TestStepsAfterAWatchShareItsCondition(t *testing.T) {
	w := iterating(t, `commands: {send: [iteration: [watch k, {transaction: [DECR k]},
		{when: aborted, command: WATCH k}, GET k, {transaction: [DECR k]}, {transaction: [INCR n]}]]}`)
	branches := lists.Map(w.load.picks[0].request.chain(), (*requestProgram).branch)
	roles := lists.Map(branches, func(b *request.Branch) request.WatchRole { return b.Watch })
	conditional := lists.Map(branches, func(b *request.Branch) bool { return b.When != 0 })
	wantRoles := []request.WatchRole{request.Watches, request.Guarded, request.Watches, request.Watched, request.Guarded, request.Unwatched}
	if !slices.Equal(roles, wantRoles) || !slices.Equal(conditional, []bool{false, false, true, true, true, false}) {
		t.Errorf("the steps have the roles %v, and conditions %v", roles, conditional)
	}
	if each := 1 / w.Grouping().IterationShare; math.Abs(each-3) > 1e-9 {
		t.Errorf("%g requests count for each iteration, want 3", each)
	}
}

func TestGroupingOfAShop(t *testing.T) {
	g := iterating(t, `commands: {send: [{weight: 3, iteration: [GET s, {pipeline: [GET a, GET b, GET c]}]},
		{iteration: [WATCH k, {wait: 10ms-30ms}, {transaction: [DECR k]}, {wait: 1s}]}]}`).Grouping()
	// Four iterations have 14 requests in 8 steps, and hold a connection for 20 ms.
	if math.Abs(g.IterationShare-4.0/14) > 1e-9 || math.Abs(g.PerStep-14.0/8) > 1e-9 || math.Abs(g.HeldSeconds-0.02/14) > 1e-9 {
		t.Errorf("got %+v", g)
	}
}

func TestWatchExamplesHaveTheKeysOfOneIteration(t *testing.T) {
	w := iterating(t, `commands: {send: [command: PING, iteration: ["GET {key}", "WATCH {key:1}", "GET {key:1}", {transaction: ["DECR {key:1}"]}, "GET {key}"]]}`)
	examples := w.WatchExamples(3)
	for _, frames := range examples {
		commands := resp.SplitCommands(slices.Concat(frames...))
		if len(commands) != 5 || string(commands[0][1]) != string(commands[1][1]) || string(commands[0][1]) != string(commands[3][1]) {
			t.Errorf("got %q", commands)
		}
	}
	if len(examples) != 3 {
		t.Errorf("%d examples, want 3", len(examples))
	}
}

func TestSuggestionsInIterations(t *testing.T) {
	const lines = "commands: {send: [iteration: [GET a, GET b]]}\n"
	for _, run := range []string{"run: {rate: 1.5kit, requests: 2000it}", "run:\n  rate: 1500 it/s\n  requests: 2kit"} {
		spec := iterating(t, lines+run).Spec()
		if got := spec.Run.String(); got != "1500 iterations/s, 2000 iterations" {
			t.Errorf("%s gives %s", run, got)
		}
	}
	if _, err := Parse("test.yaml", []byte("name: test\ncommands: {send: [command: PING]}\nrun: {rate: 5it}")); err == nil || !strings.Contains(err.Error(), "has none") {
		t.Errorf("a rate in iterations without any gives %v", err)
	}
}
