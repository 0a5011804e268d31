package workloads

import (
	"fmt"
	"testing"

	"slotbench/internal/load/request"
)

func TestLinesCallANamedScript(t *testing.T) {
	w := compileLines(t, `
scripts: {one: return 1}
commands: {send: [{iteration: ["evalsha {script:one} 1 a b"]}]}
preload: [{send: [{command: "EVALSHA_RO {script:one} 1 a"}]}]`, Options{Prefix: "p:"})
	const digest = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db" // from SCRIPT LOAD
	if got := linesSent(t, w.Stream(0), 1)[0]; got != "EVALSHA "+digest+" 1 p:a b" {
		t.Errorf("the load sends %q", got)
	}
	if got := linesSent(t, w.Stage(0, 0, 1), 1)[0]; got != "EVALSHA_RO "+digest+" 1 p:a" {
		t.Errorf("the preload sends %q", got)
	}
	var r request.Request
	w.Stream(0).Next(&r)
	if r.Form.Script != "return 1" || r.Step() == nil || !r.Eval() {
		t.Errorf("a driver could not answer NOSCRIPT: %+v", r.Form)
	}
}

func TestNamedScriptHasTheGuardsOfEval(t *testing.T) {
	guards := func(file string) string {
		w := compileLines(t, "keys: 5\n"+file, Options{Prefix: "p:"})
		r := w.Reach()
		return fmt.Sprint(r.Changes, r.Beginnings, len(r.Doubts), r.NameCount, r.Repeatable, w.GrowthKnown())
	}
	different := map[string]bool{}
	for _, arguments := range []string{"'GET', KEYS[1]", "'INCR', KEYS[1]", "'INCR', KEYS[1] .. ':x'", "'DEL', 'theirs'"} {
		source := "return redis.call(" + arguments + ")"
		got := guards(fmt.Sprintf("scripts: {s: %q}\ncommands: {send: [{command: 'EVALSHA {script:s} 1 {key}'}]}", source))
		want := guards(fmt.Sprintf("commands: {send: [{command: %q}]}", JoinLine([]string{"EVAL", source, "1", "{key}"})))
		if got != want || different[got] {
			t.Errorf("%s: got %s, want %s, unlike the scripts before it", source, got, want)
		}
		different[got] = true
	}
}

func TestWhereANamedScriptIsRefused(t *testing.T) {
	for line, want := range map[string]string{
		`command: "EVALSHA {script:s} 1 a"`:            "", // the braces in its source are Lua
		`command: "EVALSHA {script:s} 0"`:              "without a key",
		`command: "EVALSHA {script:t} 1 a"`:            "does not name a known script",
		`command: "EVALSHA {script} 1 a"`:              "{script:NAME}",
		`command: "EVAL {script:s} 1 a"`:               "write EVALSHA",
		`command: "EVALSHA x{script:s} 1 a"`:           "write EVALSHA",
		`command: "EVALSHA {script:s} 1 a {script:s}"`: "write EVALSHA",
		`transaction: ["EVALSHA {script:s} 1 a"]`:      "in a transaction",
		`command: PING`:                                "is not called",
	} {
		checkFault(t, "scripts: {s: 'local count = 1 return {count}'}\ncommands: {send: [{"+line+"}]}", want)
	}
}
