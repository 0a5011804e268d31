package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

// measuring holds a line for each command that has a system, which stands at %s.
var measuring = map[string]struct {
	line          string
	loadsExisting bool
}{
	"loadgen":         {"%s", true},
	"run":             {"run %s --runs 2", true},
	"versus":          {"versus %[1]s %[1]s", true},
	"memtier":         {"memtier --cluster-mode -- %s", true},
	"redis-benchmark": {"redis-benchmark --cluster -t set -- %s", true},
	"sweep":           {"sweep %s --vary pipeline=1,2", true},
	"capacity":        {"capacity %s --during migrate", true},
	"migrate":         {"migrate %s --sizes 10,100", true},
	"replay":          {"replay traffic.log %s", true},
	"rehearse":        {"rehearse traffic.log %s --from 3 --to 4", false},
	"operate":         {"operate %s", false},
	"gossip":          {"gossip %s", false},
	"up":              {"up %s", false},
}

// withoutSystem lists the other commands. copy has two, and measures neither.
var withoutSystem = []string{"workloads", "report", "compare", "trend", "copy", "calibrate", "drivers", "agent", "repair", "version", "man", "help"}

// inTrafficFolder changes into a new folder, which holds only traffic.log.
func inTrafficFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("traffic.log", []byte(`1700000000.000001 [0 127.0.0.1:50000] "SET" "a" "b"`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// outputOf runs a command line in this process.
func outputOf(ctx context.Context, line string) (string, error) {
	var out bytes.Buffer
	p := newProgram(&out, io.Discard)
	defer p.runner.Close()
	root := newRoot(p)
	root.SetArgs(strings.Fields(line))
	err := root.ExecuteContext(ctx)
	return out.String(), err
}

func TestEveryCommandTakesItsSystemInBothWays(t *testing.T) {
	inTrafficFolder(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	root := newRoot(newProgram(nil, nil))
	for _, cmd := range append(root.Commands(), root) {
		c, measures := measuring[cmd.Name()]
		if !measures {
			if cmd.Runnable() && !slices.Contains(withoutSystem, cmd.Name()) {
				t.Errorf("add %s to measuring or to withoutSystem", cmd.Name())
			}
			continue
		}
		if has := cmd.Flags().Lookup("dry-run") != nil; has != c.loadsExisting {
			t.Errorf("%s has --dry-run: %t", cmd.Name(), has)
		}
		// The same refusal shows that both forms reach the same place.
		_, byFlag := outputOf(ended, fmt.Sprintf(c.line, "--target local:nothing"))
		_, byArgument := outputOf(ended, fmt.Sprintf(c.line, "local:nothing"))
		if text := fmt.Sprint(byFlag); !strings.Contains(text, "local:nothing") || fmt.Sprint(byArgument) != text {
			t.Errorf("%s:\n  --target: %v\n  argument: %v", cmd.Name(), byFlag, byArgument)
		}
	}
}

func TestTargetForms(t *testing.T) {
	inTrafficFolder(t)
	if err := os.Rename("traffic.log", "reference"); err != nil {
		t.Fatal(err)
	}
	const sentinels = "redis+sentinel://a:1,b:2/name"
	for line, want := range map[string]string{ // the arguments, and --target
		"versus a:1 --target b:2 c:3":      "[a:1 b:2 c:3]",
		"versus --target b:2,c:3 a:1":      "[b:2 c:3 a:1]",
		"sweep --target " + sentinels:      "[" + sentinels + "]",
		"capacity --target reference,a:1":  "[reference redis://a:1]",
		"migrate local:redis a:1":          "[] [local:redis,redis://a:1]",
		"operate local:a --target local:b": "[] [local:b,local:a]",
		"replay reference a:1":             "[reference] redis://a:1",
		"rehearse a:1 local:redis":         "[a:1] local:redis",
		"rehearse --target a:1":            "[a:1]",
		"rehearse dump.rdb --target a:1":   "[dump.rdb] a:1",
	} {
		cmd, args, err := newRoot(newProgram(nil, nil)).Find(strings.Fields(line))
		if err = errors.Join(err, cmd.ParseFlags(args)); err != nil {
			t.Fatal(err)
		}
		args, err = targetForms[cmd.Name()](cmd, cmd.Flags().Args())
		if got := fmt.Sprint(args, cmd.Flags().Lookup("target").Value); err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, %v; want %s", line, got, err, want)
		}
	}
}
