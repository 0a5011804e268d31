package command

import (
	"strings"

	"slotbench/internal/redis/resp"
)

// protocolSamples holds an example of each type of reply. The values are the
// same as in Redis, since the tests of client libraries expect them.
var protocolSamples = []struct {
	kind  string
	reply func(*Context)
}{
	{"string", func(c *Context) { c.BulkString("Hello World") }},
	{"integer", func(c *Context) { c.Int(12345) }},
	{"double", func(c *Context) { c.Double(3.141) }},
	{"bignum", func(c *Context) {
		const big = "1234567999999999999999999999999999999"
		if c.Client.Proto == 2 {
			c.BulkString(big)
		} else {
			c.Out = append(c.Out, "("+big+"\r\n"...)
		}
	}},
	{"null", (*Context).Null},
	{"array", func(c *Context) { c.Row(0, 1, 2) }},
	{"set", func(c *Context) {
		c.Set(3)
		c.ReplyWith(0, 1, 2)
	}},
	{"map", func(c *Context) {
		c.Map(3)
		for n := range 3 {
			c.Int(int64(n))
			c.Out = resp.AppendBool(c.Out, c.Client.Proto, n == 1)
		}
	}},
	{"attrib", func(c *Context) {
		if c.Client.Proto > 2 {
			c.Out = append(c.Out, "|1\r\n"...)
			c.BulkString("key-popularity")
			c.Row("key:123", 90)
		}
		c.BulkString("Some real reply following the attribute")
	}},
	{"push", func(c *Context) {
		if c.Client.Proto == 2 {
			c.Error("ERR RESP2 is not supported by this command")
			return
		}
		c.Out = resp.AppendPush(c.Out, c.Client.Proto, 2)
		c.BulkString("server-cpu-usage")
		c.Int(42)
		c.BulkString("Some real reply following the push reply")
	}},
	{"verbatim", func(c *Context) { c.Verbatim("This is a verbatim\nstring") }},
	{"true", func(c *Context) { c.Out = resp.AppendBool(c.Out, c.Client.Proto, true) }},
	{"false", func(c *Context) { c.Out = resp.AppendBool(c.Out, c.Client.Proto, false) }},
}

func debugProtocol(c *Context) {
	var kinds []string
	for _, sample := range protocolSamples {
		if strings.EqualFold(sample.kind, string(c.Args[2])) {
			sample.reply(c)
			return
		}
		kinds = append(kinds, sample.kind)
	}
	c.Error("ERR Wrong protocol type name. Please use one of the following: " + strings.Join(kinds, "|"))
}
