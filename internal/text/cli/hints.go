package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/shell"
)

// Hint leads from what people guess to the command line that does it, which may
// belong to the other program.
type Hint struct {
	Guesses string // separated by commas: a command, or a command and a flag that it lacks
	Purpose string
	Line    string
}

// Hints holds the guesses that no similar spelling would correct. Package helptest
// tries each line.
var Hints = []Hint{
	{"bench,benchmark,run", "benchmark a server", "loadgen run redis://HOST:PORT"},
	{"failover,kill", "measure a failover", "loadgen run local:redis --replicas 1 --event 'at=3s kill node=0'"},
	{"loadgen --slots,run --slots", "move 100 slots under load", "loadgen run local:redis --migrate 100"},
	{
		"loadgen --migrate-at,run --migrate-at,versus --migrate-at,sweep --migrate-at",
		"choose the time of a migration", "loadgen run local:redis --event 'at=20% migrate slots=100'",
	},
	{"versus,vs", "compare servers", "loadgen versus local:redis local:valkey"},
	{"replay", "replay a recording", "loadgen replay recording"},
	{
		"reshard,resharding,rehearse,rehearse --add,rehearse --nodes,balance --add,balance --to",
		"plan a resharding to 4 primaries", "loadgen rehearse redis://HOST:PORT --to 4",
	},
	{"copy", "copy keys", "loadgen copy redis://old:6379 redis://new:6379"},
	{"analyze,keys,memory", "see what fills the memory", "analyze keys redis://HOST:PORT"},
	{"merge", "add up summary files", "analyze keys node1.part node2.part"},
	{"anonymize --seed", "get the same text again", "analyze anonymize dump.rdb --secret-file secret.txt"},
	{"anonymize --output", "choose the format", "analyze anonymize dump.rdb --format csv"},
	{"top,bigkeys", "list big keys", "analyze top redis://HOST:PORT"},
	{"hot,hotkeys,keys --duration,top --duration", "find hot keys and nodes", "analyze keys redis://HOST:PORT --monitor 10s"},
	{"latency,slow,slowlog", "find out why a server is slow", "analyze latency redis://HOST:PORT"},
	{"cache,cache --duration", "size a running cache", "analyze cache redis://HOST:PORT --monitor 1m"},
	{"size", "size a cluster", "analyze size redis://HOST:PORT --node-memory 13gb"},
	{"record,monitor", "record traffic", "analyze record redis://HOST:PORT --out recording"},
	{"balance,rebalance", "balance a cluster", "analyze balance redis://HOST:PORT"},
	{"plan,plan --to", "plan for one more node", "analyze plan redis://HOST:PORT --add 1"},
}

// hintFor returns an error with the line for a guess, or nil if there is none.
func hintFor(guess, fault string) error {
	for _, h := range Hints {
		if slices.Contains(strings.Split(h.Guesses, ","), guess) {
			return fmt.Errorf("%s. To %s:\n  %s", fault, h.Purpose, shell.AsInstalled(h.Line))
		}
	}
	return nil
}

// HintForCommand returns an error that says what to type instead of an unknown
// command, or nil if Hints does not know.
func HintForCommand(word string) error {
	return hintFor(word, fmt.Sprintf("unknown command %q", word))
}

// HintForFlag is HintForCommand for an error in the flags of cmd. Flags are parsed
// first, so the real fault may be an unknown command before them.
func HintForFlag(cmd *cobra.Command, err error) error {
	if hint := HintForCommand(cmd.Flags().Arg(0)); hint != nil && !cmd.HasParent() {
		return hint
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return hintFor(cmd.Name()+" --"+unknown.GetSpecifiedName(), err.Error())
	}
	return nil
}
