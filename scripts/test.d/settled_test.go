package main

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
)

func TestSettled(t *testing.T) {
	for outcomes, want := range map[string]string{ // an outcome without a name is the package's
		"pass A, pass B/x, pass B, pass":           "[A B] [p]",
		"pass A, skip B, pass":                     "[A] []",
		"pass A, skip B/x, pass B/y, pass B, pass": "[A] []",
		"pass A, pass Sensitive, pass":             "[A] []",
		"pass A, fail":                             "[] []",
		"pass A":                                   "[] []",
		"pass":                                     "[] []",
	} {
		var events strings.Builder
		for outcome := range strings.SplitSeq(outcomes, ", ") {
			action, name, _ := strings.Cut(outcome, " ")
			fmt.Fprintf(&events, `{"Package": "p", "Action": %q, "Test": %q}`, action, name)
		}
		names, finished, err := settled(strings.NewReader(events.String()), func(id test) bool { return id.name == "Sensitive" })
		if got := fmt.Sprint(names["p"], finished); err != nil || got != want {
			t.Errorf("%s: the settled tests and packages are %s (%v), want %s", outcomes, got, err, want)
		}
	}
}

func TestSensitive(t *testing.T) {
	const kit = `package kit; import ("os/exec"; "testing")
func Find(testing.TB) { exec.LookPath("redis-cli") }
func (Rig) Rounds() { testing.Short() }
func Plain() {}`
	for source, want := range map[string]bool{
		`func TestA() { other.Plain() }; func TestB() { testing.Short() }`:            false,
		`func TestA() {}; func TestMain() { os.Getenv("CHILD") }`:                     false,
		`func TestA() { other.Plain() }; func (R) other() { testing.Short() }`:        false,
		`func TestA() { r.other() }; func (R) other() { testing.Short() }`:            true,
		`func TestA() { testing.Short() }`:                                            true,
		`func TestA() { os.Getenv("VALKEY_SERVER") }`:                                 true,
		`func TestA() { a() }; func a() { a(); r.b() }; func (R) b() { os.Getuid() }`: true,
		`func TestA() { run(table) }; var table = []any{testing.Short}`:               true,
		`func TestA() { other.Find(t) }`:                                              true,
		`func TestA() { rig.Rounds() }`:                                               true,
		`func TestA() {}; func TestMain() { testing.Short() }`:                        true,
		`func TestA() {}; func init() { other.Find(nil) }`:                            true,
	} {
		sensitive, err := findSensitive(fstest.MapFS{
			"kit/kit.go":  {Data: []byte(kit)},
			"p/p_test.go": {Data: []byte(`package p; import ("os"; "testing"; other "m/kit"); ` + source)},
		}, "m")
		if got := sensitive(test{"m/p", "TestA"}); err != nil || got != want {
			t.Errorf("%s: got %v (%v), want %v", source, got, err, want)
		}
	}
}
