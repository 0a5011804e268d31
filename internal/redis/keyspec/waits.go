package keyspec

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// WaitLimit returns the time after which a server ends the wait of a blocking command. It returns 0
// if the command waits without a limit, or not at all. args begins with the command's name.
func (c *Command) WaitLimit(args [][]byte) time.Duration {
	at, unit := len(args)-1, time.Second
	switch {
	case !c.Blocks(args):
		return 0
	case c.Is(WaitsIfAsked):
		at = 1 + slices.IndexFunc(args, func(arg []byte) bool { return strings.EqualFold(string(arg), "BLOCK") })
		unit = time.Millisecond
	case c.Name == "BLMPOP" || c.Name == "BZMPOP":
		at = 1
	case !c.HasKeys(): // WAIT and WAITAOF
		unit = time.Millisecond
	}
	if at >= len(args) {
		return 0
	}
	limit, _ := strconv.ParseFloat(string(args[at]), 64)
	return max(0, time.Duration(limit*float64(unit)))
}
