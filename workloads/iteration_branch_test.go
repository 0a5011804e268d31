package workloads

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

func withSteps(steps string) string { return "commands: {send: [iteration: [" + steps + "]]}" }

func TestFaultsOfWhenWaitAndSave(t *testing.T) {
	const (
		get  = `{command: GET a, outcomes: {hit: "{any}"}, save: {all: reply, one: 1}}, `
		late = "in or before a key"
	)
	for steps, fault := range map[string]string{
		get + `{when: hit, wait: 1ms-2ms}, {when: other, command: "SET b {saved:all}"}`: "",
		get + `"XREAD STREAMS s {saved:one}", "SCAN {saved:one}"`:                       "",
		get + `"PUBLISH c {saved:all}", "EVAL 'return 1' 1 k {saved:all}"`:              "",
		`"GET {saved:tag}", "GET b"`:                                                    "", // a hash tag, as before these fields

		`{when: hit, command: GET a}`:                              "no earlier step has outcomes",
		get + `{when: hti, command: GET b}`:                        `iteration[1].when: is "hti"; want an outcome of an earlier step: hit or other`,
		get + `{when: null, command: GET b}`:                       "iteration[1].when: is null or empty",
		get + `{when: ~, wait: 1s}`:                                "outcomes: {miss: null}, and write when: miss",
		get + `{when: , command: GET b}`:                           "is null or empty",
		get + `{when: "", command: GET b}`:                         "is null or empty",
		`{wait: 1s}, GET a`:                                        "can't be the first step",
		get + `{wait: soon}`:                                       "want a time such as 1s",
		get + `{wait: 1s, command: GET b}`:                         "is a step of its own",
		get + `{wait: 1s}, {command: GET, expect: OK}`:             "iteration[2].command",
		`{command: GET a, save: {x: 0}}`:                           "want reply, ids, or the number",
		`{command: GET a, save: {"a b": 1}}`:                       "want letters, digits",
		`{command: "SET a {saved:x}", save: {x: 1}}`:               `no earlier step saves "x"`,
		`"SET a {saved:x}", {wait: 1s}`:                            `no earlier step saves "x"`,
		get + `{command: GET b, expect: "{saved:one}"}`:            "can't have a saved value",
		get + `{command: HLEN b, outcomes: {mine: "{saved:one}"}}`: "can't have a saved value",
		get + `"SET b {save:one}"`:                                 "did you mean {saved:",
		get + `{sleep: 1s}`:                                        `did you mean "wait"`,
		get + `"GET k:{saved:one}"`:                                late,
		get + `"MSET a {saved:one} b 1"`:                           late,
		get + `"PUBLISH {saved:one} m"`:                            late,
		get + `"EVAL 'return {saved:one}' 0"`:                      late,
		get + `{transaction: ["DEL {saved:one}"]}`:                 late,
		get + `"MSET copy {saved:all}"`:                            "further values would be keys",
		get + `"MY.SET k {saved:one}"`:                             "whose keys loadgen does not know",
	} {
		_, err := Parse("test.yaml", []byte("name: test\nkeys: 10\n"+withSteps(steps)))
		if (err == nil) != (fault == "") || !strings.Contains(fmt.Sprint(err), fault) {
			t.Errorf("%s: got %v, want %q", steps, err, fault)
		}
	}
}

// filledStep returns the second step of an iteration after a reply to the first, or why it is not sent.
func filledStep(t *testing.T, w *Workload, reply string) string {
	t.Helper()
	var first, second request.Request
	source := w.Stream(0)
	source.Next(&first)
	source.Next(&second)
	var replies request.Replies
	replies.Note(&first, []byte(reply))
	frame, keyAt, fault := new(request.Filler).Fill(&second, &replies)
	if fault != "" {
		return fault
	}
	if key := frame[keyAt:][:second.KeyLen]; string(key) != string(second.Key()) {
		t.Errorf("the key %q has become %q", second.Key(), key)
	}
	return strings.Join(lists.Map(resp.SplitCommands(frame), func(words [][]byte) string { return fmt.Sprintf("%s", words) }), "")
}

func TestSavedValues(t *testing.T) {
	bulks := func(texts ...string) string { return string(resp.AppendCommand(nil, texts...)) }
	const (
		entries = "*2\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$3\r\n7-7\r\n$3\r\n8-8\r\n*2\r\n$3\r\n2-5\r\n*-1\r\n" // the second one was deleted
		ack     = `"XACK s g {saved:x}"`
		add     = `"SADD s {saved:x}"`
	)
	for _, c := range []struct{ save, step, reply, want string }{
		{"reply", add, bulks("a", "b c"), "[SADD p:s a b c]"},
		{"reply", add, "*3\r\n$-1\r\n:7\r\n*1\r\n+OK\r\n", "[SADD p:s 7 OK]"},
		{"reply", add, "$0\r\n\r\n", "[SADD p:s ]"},
		{"2", add, bulks("list", "job"), "[SADD p:s job]"},
		{"ids", ack, "*1\r\n*2\r\n$3\r\n3-3\r\n" + entries, "[XACK p:s g 1-0 2-5]"},
		{"ids", ack, "%1\r\n$3\r\n3-3\r\n" + entries, "[XACK p:s g 1-0 2-5]"},
		{"1", `"SET s <{saved:x}|{saved:x}>"`, bulks("{saved:x}"), "[SET p:s <{saved:x}|{saved:x}>]"},
		{"1", `{transaction: ["INCR s", "RPUSH t {saved:x}"]}`, bulks("a"), "[MULTI][INCR p:s][RPUSH p:t a][EXEC]"},
		{"1", `{transaction: ["PUBLISH c {saved:x}", "INCR s"]}`, bulks("a"), "[MULTI][PUBLISH p:c a][INCR p:s][EXEC]"},

		{"reply", add, "$-1\r\n", "{saved:x} has no value"},
		{"3", add, bulks("a", "b"), "{saved:x} has no value"},
		{"reply", `"SADD s m:{saved:x}"`, bulks("a", "b"), "{saved:x} has several values, but is only a part of its argument"},
		{"1", `"SORT s {saved:x} theirs"`, bulks("STORE"), "{saved:x} would change which keys SORT touches"},
		{"1", `"COPY s t {saved:x} 1"`, bulks("DB"), "{saved:x} would change which keys COPY touches"},
		{"1", add, bulks(strings.Repeat("v", request.MaxSavedBytes+1)), "{saved:x} would have 1048577 bytes in 1 values; the limits are 1048576 and 65536"},
	} {
		w := iterating(t, withSteps(fmt.Sprintf("{command: GET a, save: {x: %s}}, %s", c.save, c.step)))
		if got := filledStep(t, w, c.reply); got != c.want {
			t.Errorf("%s after saving %s of %.60q: got %s, want %s", c.step, c.save, c.reply, got, c.want)
		}
	}
}

func TestConditionalStepsComeOnTop(t *testing.T) {
	w := iterating(t, "value_size: '300'\n"+withSteps(`{command: "GET {key:1}", outcomes: {miss: null}}, {when: miss, wait: 10ms-30ms}, `+
		`{when: miss, command: "SET {key:1} {value}"}, "INCR n", {wait: 1h}`))
	if got, want := w.Spec().Branching(), (Branching{Conditions: true, Waits: true, LongestWait: 30 * time.Millisecond}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if g := w.Grouping(); g.PerArrival != 2 || g.MostSteps != 2 || w.ValueBytes() != 300 {
		t.Errorf("got %+v and values of %g bytes; want 2 requests for each arrival, and 300 bytes", g, w.ValueBytes())
	}
}

// FuzzSavedValues checks that no reply changes the keys of a step.
func FuzzSavedValues(f *testing.F) {
	f.Add("ids", "XACK s g {saved:x}", "*1\r\n*2\r\n$3\r\n1-0\r\n*-1\r\n")
	f.Add("reply", "SORT s {saved:x} t", "*2\r\n+ALPHA\r\n+STORE\r\n")
	f.Add("2", "SET s a{saved:x}", "%1\r\n+a\r\n,1.5\r\n")
	f.Fuzz(func(t *testing.T, save, step, reply string) {
		spec := Spec{Name: "test", Keys: 10, Commands: &Commands{Send: []Line{
			{Iteration: []LineStep{{Command: "GET a", Save: map[string]string{"x": save}}, {Command: step}}},
		}}}
		if w, err := spec.Compile(Options{Streams: 1, Prefix: "p:"}); err == nil {
			filledStep(t, w, reply)
		}
	})
}
