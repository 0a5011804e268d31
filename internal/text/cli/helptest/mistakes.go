package helptest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/cli"
	"slotbench/internal/text/errtext"
)

// WrongValues returns a word, and a path that does not exist or a number that is too large.
// The texts differ between options, since --out makes a folder of them.
func WrongValues(f *pflag.Flag) []string {
	switch {
	case f.Name == "host": // any word is a name, and would be looked up
		return nil
	case strings.Contains(f.Usage, "HOST:"):
		return []string{"127.0.0.1:wrong"}
	case strings.HasPrefix(f.Value.Type(), "string"):
		return []string{"wrong-" + f.Name, "no-" + f.Name + "/file"}
	}
	return []string{"wrong", strings.Repeat("9", 400)}
}

// GoError matches the words of Go's library in a message.
var GoError = regexp.MustCompile(`strconv\.|\btime: [imu]|(dial|listen|read|write) (tcp|unix)|invalid argument "|invalid syntax|` +
	`(^|: )(l?stat|open|mkdir|chdir|fork/exec) \S+: |exec: "|json: cannot unmarshal|parse "|parsing time`)

// checkWrongValues gives each option of a command wrong values, in a line that is accepted
// otherwise. No message may have the words of Go's library.
func (c *tester) checkWrongValues(t *testing.T, cmd *cobra.Command, accepted [][]string) {
	line := accepted[min(1, len(accepted)-1)]
	if quick, has := c.Quick[cmd.Name()]; has {
		line = slices.Concat(accepted[0], words(quick))
	}
	end := slices.Index(append(slices.Clone(line), "--"), "--")
	for _, f := range cli.Options(cmd) {
		for _, value := range WrongValues(f) {
			args := slices.Concat(line[:end], words(namedBy(cmd, f)), []string{"--" + f.Name + "=" + value}, line[end:])
			if _, err := c.execute(args); err != nil && GoError.MatchString(errtext.Of(err)) {
				t.Errorf("%s: %s", strings.Join(args, " "), errtext.Of(err))
			}
		}
	}
}
