package command

import (
	"slotbench/server/internal/command/handler"
)

// bulkStrings replies with an array or a set of bulk strings. begin is c.Array or
// c.Set.
func (c *Context) bulkStrings(begin func(n int), texts []string) {
	begin(len(texts))
	for _, text := range texts {
		c.BulkString(text)
	}
}

// simpleStrings is like bulkStrings, but writes simple strings.
func (c *Context) simpleStrings(begin func(n int), texts []string) {
	begin(len(texts))
	for _, text := range texts {
		c.Simple(text)
	}
}

// wrongCount replies with the error for a wrong number of arguments.
func (c *Context) wrongCount(cmd *Command) {
	c.Errorf(handler.WrongCountFormat, cmd.full)
}
