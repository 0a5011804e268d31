package command

import "strings"

// admit looks up the command and makes all checks that do not depend on keys.
// If a check fails, admit replies with the error and returns nil.
func (c *Context) admit() *Command {
	cmd := c.prepared.cmd
	if cmd == nil {
		c.unknown(c.prepared.container)
		if c.Client.tx != nil && c.mode == Direct {
			c.failTransaction(nil)
		}
		return nil
	}
	switch {
	case !cmd.arityOK(len(c.Args)):
		c.wrongCount(cmd)
	case !c.Client.Authenticated && cmd.Flags&NoAuth == 0:
		c.Error("NOAUTH Authentication required.")
	default:
		return cmd
	}
	c.reject(cmd)
	return nil
}

// reject counts a command that was refused. The caller has already replied with
// the error.
func (c *Context) reject(cmd *Command) {
	c.stats.calls[cmd.id].Rejected.Add(1)
	if (c.Client.tx != nil || cmd == c.execCommand) && c.mode == Direct {
		c.failTransaction(cmd)
	}
}

// unknown replies with the error for an unknown command. If container is not
// nil, the error is about an unknown subcommand of container.
func (c *Context) unknown(container *Command) {
	if container != nil {
		if why, absent := container.Absent[lowerName(c.Args[1])]; absent {
			c.Errorf("ERR %s %s is not supported: %s", strings.ToUpper(container.Name), strings.ToUpper(string(c.Args[1])), why)
			return
		}
		c.Errorf("ERR unknown subcommand '%s'. Try %s HELP.",
			excerpt(c.Args[1]), strings.ToUpper(container.Name))
		return
	}
	var begin []byte
	for _, arg := range c.Args[1:] {
		if len(begin) >= maxExcerptBytes {
			break
		}
		room := maxExcerptBytes - len(begin)
		begin = append(begin, '\'')
		begin = append(begin, cString(arg[:min(len(arg), room)])...)
		begin = append(begin, "' "...)
	}
	c.Errorf("ERR unknown command '%s', with args beginning with: %s", excerpt(c.Args[0]), begin)
}
