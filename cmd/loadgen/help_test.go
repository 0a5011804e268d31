package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"slotbench/internal/base/suite"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/cli/helptest"
)

func TestHelpFitsATerminal(t *testing.T) {
	for _, line := range cli.WideHelp(newRoot(newProgram(nil, nil))) {
		t.Errorf("help line is too wide: %s", line)
	}
}

func TestHelpIsTrue(t *testing.T) {
	suite.Long(t)
	const commands = `1700000000.000001 [0 127.0.0.1:5000] "SET" "a" "1"` + "\n"
	helptest.Check(t, helptest.Program{
		Root:    func(stdout io.Writer) *cobra.Command { return newRoot(newProgram(stdout, io.Discard)) },
		Refuses: isUsageError,
		Files:   map[string]string{"monitor.log": commands},
		Companions: []string{
			"--target redis://HOST:PORT", "--target rediss://HOST:PORT", "--target redis://HOST:PORT --allow-data",
			"--target local:valkey", "--target local:dragonfly", "--vs reference", "--gate 'p99 < 2ms'", "--rate 1000", "--replicas 1",
			"--duration 10s --migrate 10", "--duration 10s --migrate 10 --target local:dragonfly", "--listen 127.0.0.1:0",
			"--replicas 1 --wait-replicas 1", "reference reference --nodes 3 --replicas 1 --wait-replicas 1",
			"reference reference", "local:dragonfly local:dragonfly", "rediss://HOST:PORT rediss://new:6379",
			"redis://HOST:PORT redis://new:6379 --allow-data", "--vs-flag '--pipeline 2'", "--port 7000",
			"local:dragonfly --vary pipeline=1,2", "rediss://HOST:PORT --vary pipeline=1,2", "redis://HOST:PORT --vary pipeline=1,2 --allow-data",
			"--workload monitor.log", "reference reference --workload monitor.log", "reference --vary nodes=1,3 --workload monitor.log",
		},
		Excuses: []string{"is not among those that this program may use", "found no operation in the"},
	})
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

func TestReleasedTopicsRemain(t *testing.T) {
	helptest.CheckTopics(t, func(topic string, out *strings.Builder) int { return execute([]string{"help", topic}, out, out) })
}
