package workloads

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"slotbench/internal/load/request"
)

// outcomeOf returns the name that the first request of a workload gives to a reply.
func outcomeOf(w *Workload, reply string) string {
	var r request.Request
	w.Stream(0).Next(&r)
	return w.Outcomes()[int(r.Op)][r.Form.Classify([]byte(reply))-1]
}

const manyOutcomes = `commands: {send: [{command: "GET {key}", outcomes: {found: "{any}", one: 1, last: 1 0, ` +
	`expect: "0|-1", null: null, word: "null", popularity: 007, empty: "", 429: slow down}}]}`

func TestOutcomesOfReplies(t *testing.T) {
	w := iterating(t, manyOutcomes)
	for want, replies := range map[string][]string{
		"one":        {":1\r\n", "$1\r\n1\r\n", "#t\r\n", ",1\r\n", "*2\r\n:1\r\n:99\r\n", "*2\r\n*1\r\n:1\r\n_\r\n", "=5\r\ntxt:1\r\n"},
		"last":       {"*2\r\n:1\r\n:0\r\n", "*3\r\n:1\r\n:0\r\n:5\r\n", "%1\r\n:1\r\n:0\r\n"},
		"expect":     {":0\r\n", ":-1\r\n", "#f\r\n"},
		"null":       {"$-1\r\n", "*-1\r\n", "_\r\n", "*2\r\n$-1\r\n:1\r\n"},
		"word":       {"+null\r\n"},
		"popularity": {":7\r\n", "+007\r\n"},
		"empty":      {"$0\r\n\r\n", "*0\r\n", "~0\r\n", "*2\r\n*0\r\n:1\r\n"},
		"429":        {"+slow down\r\n"},
		"found":      {":10\r\n", "+slow\r\n", "+1 5\r\n", "*2\r\n:2\r\n:1\r\n"},
		"other":      {"*1\r\n-ERR no\r\n"},
	} {
		for _, reply := range replies {
			if got := outcomeOf(w, reply); got != want {
				t.Errorf("%q counts as %s, want %s", reply, got, want)
			}
		}
	}
	classify, raw := w.load.requests[0].form.Classify, []byte("*2\r\n:2\r\n:1\r\n")
	if n := testing.AllocsPerRun(10, func() { classify(raw) }); n > 0 {
		t.Errorf("%v allocations for a reply", n)
	}
}

func TestOutcomesOfOperations(t *testing.T) {
	const family = "families: [{name: f, key: 'k:%d', counter: true, ttl: 60s}]\noperations:\n- "
	for operation, reply := range map[string]string{
		"{command: GET, outcomes: {it: 5}}":                                               "+5\r\n",
		"{command: INCR, outcomes: {it: 5}}":                                              "*2\r\n:5\r\n:1\r\n", // with its EXPIRE
		"{steps: [{command: GET, outcomes: {it: 5}}, {command: GET}]}":                    "+5\r\n",
		"{iteration: true, steps: [{command: GET, outcomes: {it: 5}}]}":                   "+5\r\n",
		"{transaction: true, steps: [{command: GET}, {command: GET, outcomes: {it: 5}}]}": "*2\r\n*2\r\n:1\r\n:2\r\n:5\r\n",
	} {
		w := iterating(t, family+operation)
		named, other := outcomeOf(w, reply), outcomeOf(w, strings.ReplaceAll(reply, "5", "6"))
		if named != "it" || other != "other" {
			t.Errorf("%s counts %s and %s", operation, named, other)
		}
	}
}

func TestOutcomesDoNotKeepMissesFromBeingFilled(t *testing.T) {
	w := iterating(t, "families: [{name: f, key: 'k:%d'}]\noperations: [{command: GET, outcomes: {miss: null}}]")
	var missed, fill request.Request
	w.Stream(0).Next(&missed)
	if !w.Refill(1, false)(0, &missed, &fill) {
		t.Error("no write follows the miss")
	}
}

func TestWrittenOutcomesAreReadAgain(t *testing.T) {
	spec := iterating(t, manyOutcomes).spec
	text, err := yaml.Marshal(&spec)
	if err != nil {
		t.Fatal(err)
	}
	again, err := Parse("again.yaml", text)
	if err != nil || !slices.Equal(again.Commands.Send[0].Outcomes, spec.Commands.Send[0].Outcomes) {
		t.Errorf("the outcomes differ (%v) in\n%s", err, text)
	}
}

func pingWith(outcomes string) string {
	return fmt.Sprintf("commands: {send: [{command: PING, outcomes: %s}]}", outcomes)
}

func TestRefusedOutcomes(t *testing.T) {
	const (
		family = "families: [{name: f, key: 'k:%d'}]\noperations:\n- "
		get    = "{command: 'GET {key}', outcomes: {a: 1}}"
	)
	for _, c := range []struct{ text, want string }{
		{pingWith("[0, 1]"), "is not a mapping"},
		{pingWith("{a: [0, 1]}"), "is not a reply"},
		{pingWith("{a: {any}}"), "is not a reply"},
		{"commands:\n send:\n - command: PING\n   outcomes:\n    a:\n    b: 1\n", "is not a reply"},
		{pingWith("{other: 1}"), "all unnamed replies"},
		{pingWith("{'': 1}"), "empty name"},
		{pingWith("{a: 1, b: 0|1}"), `both "a" and "b"`},
		{pingWith("{a: '{unique}'}"), "can't have {unique}"},
		{pingWith("{a: '1 {any}'}"), "can't have {any}"},
		{pingWith("{a: 1}") + "\npreload: [send: [" + get + "]]", "replies of a preload"},
		{"commands: {send: [{iteration: [PING], outcomes: {a: 1}}]}", "move it into the step"},
		{"commands: {send: [" + get + ", {command: GET b, outcomes: {b: 1}}]}", "a name of its own"},
		{family + "{steps: [{command: GET}], outcomes: {a: 1}}", "move it into the step"},
		{family + "{transaction: true, steps: [" + get + ", " + get + "]}", "only one of them"},
	} {
		_, err := Parse("test.yaml", []byte("name: test\nkeys: 10\n"+c.text))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.text, err, c.want)
		}
	}
}

func TestMisspelledRepliesAreRefusedUnlessQuoted(t *testing.T) {
	for value, want := range map[string]string{
		"true":  "write 1,",
		"False": "write null,",
		"nil":   "write null,",
		"(nil)": "write null,",
		"0|nil": "write {null},",
		"1-10":  "no ranges",
		"1..10": "no ranges",
		"<=10":  "no ranges",
		"-1":    "",
		"0|-1":  "",
		"1 -1":  "",
	} {
		checkFault(t, pingWith("{a: "+value+"}"), want)
		checkFault(t, pingWith("{a: '"+value+"'}"), "")
		checkFault(t, pingWith(`{a: "`+value+`"}`), "")
	}
}

func FuzzOutcomes(f *testing.F) {
	f.Add(`{a: 1, b: "0 1|{null}", c: "{any}", d: ""}`, "*2\r\n:0\r\n#t\r\n")
	f.Add(`[{name: a, reply: OK}]`, "%1\r\n*0\r\n")
	f.Fuzz(func(t *testing.T, outcomes, reply string) {
		spec, err := Parse("test.yaml", []byte("name: test\nkeys: 10\n"+pingWith(outcomes)))
		if err != nil {
			return
		}
		named := spec.Commands.Send[0].Outcomes
		names := append(namesOfOutcomes(named), otherOutcome)
		if n := int(newClassifier(named, names, len(reply)%2).classify([]byte(reply))); n < 1 || n > len(names) {
			t.Errorf("outcome %d of %q", n, names)
		}
	})
}

// Programs may use a Step as the key of a map, so no field of it may be a slice.
var _ map[Step]bool
