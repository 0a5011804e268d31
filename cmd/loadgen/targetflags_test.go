package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

// errorWithSystem returns the error of a line in which a system with spaces stands for the word SYSTEM.
func errorWithSystem(ctx context.Context, line, system string) string {
	args := strings.Fields(line)
	for i, word := range args {
		args[i] = strings.ReplaceAll(word, "SYSTEM", system)
	}
	p := newProgram(io.Discard, io.Discard)
	defer p.runner.Close()
	root := newRoot(p)
	root.SetArgs(args)
	return fmt.Sprint(root.ExecuteContext(ctx))
}

func TestEveryTargetTakesFlags(t *testing.T) {
	inTrafficFolder(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range measuring {
		system := `reference --replicas "many, many"` // its refusal shows that the flag was parsed, with its quotes and its comma
		want := `"many, many"`
		if name == "gossip" {
			want = "which may have --binary"
		}
		for _, form := range []string{"--target SYSTEM", "SYSTEM"} {
			if got := errorWithSystem(ended, fmt.Sprintf(c.line, form), system); !strings.Contains(got, want) || !strings.Contains(got, "--replicas") {
				t.Errorf("%s %s: %s", name, form, got)
			}
		}
	}
	if got := errorWithSystem(ended, "operate SYSTEM local:redis", "reference --nodes 4"); !strings.Contains(got, "the same settings") {
		t.Errorf("operate with two systems: %s", got)
	}
}

func TestFlagsOfTargetAreOnlyItsOwn(t *testing.T) {
	o := &runCommand{}
	o.options.System.Target = "reference --nodes 5"
	o.options.System.Nodes = 2
	o.versus = []string{"reference"}
	o.versusFlags = []string{"--replicas 1"}
	o.separateTarget()
	if err := o.applyOwnFlags(func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
	sides, err := o.parseSides()
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []int{5, 2, 5} {
		if got := sides[i].Options.System.Nodes; got != want {
			t.Errorf("%s has %d nodes, want %d", sides[i].Name, got, want)
		}
	}
}

func TestListOfSystemsKeepsTheirFlagsWhole(t *testing.T) {
	want := []string{"reference", "a:1", "local:redis --server-cpus 0,1", `local:valkey --server-arg "hz 20"`, "redis://b:2"}
	var got []string
	if err := newSystemList(&got).Set(strings.Join(want, ",")); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}
