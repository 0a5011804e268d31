package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"slotbench/internal/testkit"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/cli/helptest"
)

func TestHelpFitsATerminal(t *testing.T) {
	for _, line := range cli.WideHelp(newRoot(newProgram(nil, nil))) {
		t.Errorf("help line is too wide: %s", line)
	}
}

func TestHelpIsTrue(t *testing.T) {
	testkit.Long(t)
	const commands = `1700000000.000001 [0 127.0.0.1:5000] "SET" "a" "1"` + "\n"
	const existing = "admin-port-offset tls-skip-verify address-only allow-data overwrite allow-eviction allow-lost-writes keep reuse"
	files := map[string]string{"monitor.log": commands}
	for name, text := range testkit.ReadTree(t, unevenRecording(t)) {
		files["uneven/"+name] = text
	}
	helptest.Check(t, helptest.Program{
		Root:    func(stdout io.Writer) *cobra.Command { return newRoot(newProgram(stdout, io.Discard)) },
		Refuses: isUsageError,
		Files:   files,
		Companions: []string{
			existing + ": --target rediss://HOST:PORT",
			existing + ": rediss://HOST:PORT rediss://new:6379",
			"emulated: --target local:dragonfly",
			"emulated: local:dragonfly local:dragonfly",
			"speed amplify: --workload monitor.log",
			"topology: --workload uneven",
			"topology: uneven",
			"strategy: --duration 10s --migrate 10",
			"wait-limit read-from: --nodes 3 --replicas 1 --wait-replicas 1",
			"agents: --listen 127.0.0.1:0",
			"format: --nodes 3 --replicas 1 --read-from any --migrate 10 --event 'at=1s kill node=0' --phase steady,for=9s,rate=9",
			"format: --workload lock",
			"format: --workload pubsub",
			"format: --listen 127.0.0.1:0",
			"tls: --port 7000",
			"name primary turns: --vs reference",
			"cannot-tell-exit: --gate 'p99 < 2ms'",
			"--target redis://HOST:PORT",
			"redis://HOST:PORT redis://new:6379 --allow-data",
		},
		Quick:   map[string]string{"sweep": "--vary pipeline=1,2", "versus": "reference reference"},
		Excuses: []string{"is not among those that this program may use", "found no operation in the"},
	})
}

func TestHintsNameRealFlags(t *testing.T) {
	helptest.CheckHints(t, newRoot(newProgram(nil, nil)), "../..")
}

func TestCompletionOfNames(t *testing.T) {
	for line, want := range map[string]string{"workloads show": "ycsb-a", "compare --primary": "p99", "help": "replay"} {
		var out strings.Builder
		root := newRoot(newProgram(&out, io.Discard))
		root.SetOut(&out)
		root.SetErr(io.Discard)
		root.SetArgs(append(strings.Fields(cobra.ShellCompRequestCmd+" "+line), ""))
		if err := root.Execute(); err != nil || !slices.Contains(strings.Fields(out.String()), want) {
			t.Errorf("%s is completed to %q (%v), want %s among them", line, &out, err, want)
		}
	}
}
