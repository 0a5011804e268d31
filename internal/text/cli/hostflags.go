package cli

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// AddHostAndPort gives a command the flags -h, -p and --tls of redis-cli. If the user
// gives a host or a port, use gets the server's URL and the command's arguments, and
// returns the arguments with which the command goes on.
func AddHostAndPort(cmd *cobra.Command, use func(url string, args []string) ([]string, error)) {
	f := cmd.Flags()
	host := f.String("host", "127.0.0.1", "`host` of a running server, also as -h HOST")
	port := f.Uint16P("port", "p", 6379, "`port` of a running server")
	secure := f.Bool("tls", false, "with -h or -p: connect with TLS, as rediss:// does")
	check, run := cmd.Args, cmd.RunE
	var completed []string
	cmd.Args = func(cmd *cobra.Command, args []string) (err error) {
		completed = args
		if f.Changed("host") || f.Changed("port") {
			scheme := "redis://"
			if *secure {
				scheme = "rediss://"
			}
			completed, err = use(scheme+net.JoinHostPort(strings.Trim(*host, "[]"), strconv.Itoa(int(*port))), args)
		} else if *secure {
			err = cmd.FlagErrorFunc()(cmd, errors.New("--tls goes with -h or -p: in a URL, write rediss:// instead"))
		}
		if err != nil || check == nil {
			return err
		}
		return check(cmd, completed)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return run(cmd, completed) }
}

// SpellOutHost returns a command line with --host in place of each -h that a host
// follows. Any other -h goes on asking for help.
func SpellOutHost(root *cobra.Command, args []string) []string {
	args = append([]string{}, args...) // not nil, or cobra would read the arguments of the process
	cmd, _, err := root.Find(args)
	if err != nil || cmd.DisableFlagParsing || cmd.Flags().Lookup("host") == nil {
		return args
	}
	for i := 0; i+1 < len(args) && args[i] != "--"; i++ {
		next := args[i+1]
		isCommand := slices.ContainsFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == next })
		switch {
		case args[i] == "-h" && !strings.HasPrefix(next, "-") && !(i == 0 && isCommand):
			args[i] = "--host"
		case wantsValue(cmd.Flags(), args[i]):
			i++
		}
	}
	return args
}

// wantsValue reports whether a word is a flag whose value is the next word.
func wantsValue(f *pflag.FlagSet, word string) bool {
	flag := optionNamed(f, word)
	return flag != nil && flag.NoOptDefVal == ""
}
