package keyspec

import (
	"slices"
	"strings"

	"slotbench/internal/redis/rdb"
)

// Use is what decides whether a server can run a command. It holds no key or value.
type Use struct {
	Name   string // without a subcommand
	Words  int    // including the name, up to maxArity; 0: unknown
	Option string // one that is newer than Redis 7.0, or ""
}

// maxArity exceeds the number of words that any command requires.
const maxArity = 16

// Use returns how args uses the command. args begins with its name.
func (c *Command) Use(args [][]byte) Use {
	name, _, _ := strings.Cut(c.Name, " ")
	use := Use{Name: name, Words: min(len(args), maxArity)}
	for _, option := range c.newOptions {
		for i, arg := range args {
			if len(arg) == len(option) && strings.EqualFold(string(arg), option) && !c.isData(args, i) {
				use.Option = option
			}
		}
	}
	return use
}

// isData reports whether an argument is a key, or the value or member after it.
func (c *Command) isData(args [][]byte, i int) bool {
	keys, _ := c.Keys(nil, args)
	return slices.ContainsFunc(keys, func(k Key) bool { return i == k.Arg || (i == k.Arg+1 && k.Kind != rdb.Stream) })
}
