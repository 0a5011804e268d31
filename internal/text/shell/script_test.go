package shell

import (
	"os"
	"testing"
)

func TestScriptsInMessages(t *testing.T) {
	for _, test := range []struct{ message, prose, script, dropped string }{
		{"it broke", "it broke", "", "it broke"},
		{"one\ntwo", "one\ntwo", "", "one\ntwo"},
		{"it broke.\nRun:\n  a &&\n  b", "it broke.\nRun:", "  a &&\n  b", "it broke"},
	} {
		prose, script := CutScript(test.message)
		if dropped := DropScript(test.message); prose != test.prose || script != test.script || dropped != test.dropped {
			t.Errorf("%q: got prose %q, script %q, and %q without the script", test.message, prose, script, dropped)
		}
	}
}

func TestAsInstalled(t *testing.T) {
	before := os.Args
	t.Cleanup(func() { os.Args = before })
	for text, want := range map[string]string{
		"  analyze keys a | analyze top -":        "  slotbench-analyze keys a | slotbench-analyze top -",
		"for p in 1 2; do server --port $p; done": "for p in 1 2; do slotbench-server --port $p; done",
		"slotbench-analyze keys, redis-server -h": "slotbench-analyze keys, redis-server -h",
		"loadgen # then analyze keys":             "loadgen # then analyze keys",
	} {
		os.Args = []string{"/usr/bin/slotbench-analyze"}
		if got := AsInstalled(text); got != want {
			t.Errorf("in a package: got %q, want %q", got, want)
		}
		os.Args = []string{"bin/analyze"}
		if got := AsInstalled(text); got != text {
			t.Errorf("without a package: got %q, want %q", got, text)
		}
	}
}
