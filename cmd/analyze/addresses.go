package main

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/cli"
)

// acceptAddresses lets every command that reads running servers take them as
// HOST:PORT, as --target URL, and as -h HOST -p PORT.
func acceptAddresses(root *cobra.Command) {
	for _, cmd := range root.Commands() {
		if cmd.Flags().Lookup("password-file") == nil {
			continue
		}
		run := cmd.RunE
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if topology := cmd.Flags().Lookup("topology"); topology != nil && topology.Changed {
				if err := topology.Value.Set(keyset.FileOrURL(topology.Value.String())); err != nil {
					return app.Usage(err)
				}
			}
			return run(cmd, lists.Map(args, keyset.FileOrURL))
		}
		cli.AddHostAndPort(cmd, func(url string, args []string) ([]string, error) { return append(args, url), nil })
		targets := cmd.Flags().StringArray("target", nil, "`URL` of a running server or cluster, instead of the last argument")
		check := cmd.Args // passes its arguments on to RunE
		cmd.Args = func(cmd *cobra.Command, args []string) error { return check(cmd, slices.Concat(args, *targets)) }
	}
}

// withDefaultCommand puts "keys" before a command line that names an input and no
// command. A mistyped command stays, so that it gets a suggestion.
func withDefaultCommand(root *cobra.Command, args []string) []string {
	if cmd, _, _ := root.Find(args); cmd != root || len(args) == 0 || slices.Contains([]string{"help", "completion"}, args[0]) {
		return args
	}
	if namesInput(args[0]) || strings.HasPrefix(args[0], "-") && slices.ContainsFunc(args[1:], namesInput) || namesServer(args) {
		return append([]string{"keys"}, args...)
	}
	return args
}

// namesInput reports whether a word is a server, standard input or a path, even a
// path that does not exist.
func namesInput(word string) bool {
	_, err := os.Lstat(word)
	return err == nil || word == "-" || keyset.IsLive(keyset.FileOrURL(word)) || !strings.HasPrefix(word, "-") && strings.ContainsAny(word, "./")
}

// namesServer reports whether a command line begins with a server, as that of redis-cli does.
func namesServer(args []string) bool {
	if strings.HasPrefix(args[0], "--target=") {
		return true
	}
	return len(args) > 1 && (slices.Contains([]string{"-p", "--port", "--host"}, args[0]) || args[0] == "-h" && !strings.HasPrefix(args[1], "-"))
}
