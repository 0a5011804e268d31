package script

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"slotbench/internal/redis/resp"
)

// value converts the reply at the beginning of raw to a Lua value. It also
// returns the reply's length. The reply is valid, since it comes from this
// server.
func (f frame) value(raw []byte) (lua.LValue, int) {
	line, next := cutLine(raw)
	if len(line) == 0 {
		return lua.LNil, len(raw)
	}
	switch line[0] {
	case ':':
		n, _ := resp.ParseInt(line[1:])
		return number(float64(n)), next
	case '$', '=':
		n, _ := strconv.Atoi(string(line[1:]))
		if n < 0 || next+n+2 > len(raw) {
			return lua.LFalse, next
		}
		text := raw[next : next+n]
		next += n + 2
		if line[0] == '=' {
			return f.verbatim(text), next
		}
		f.budget.grow(n)
		return lua.LString(text), next
	case '+':
		return f.field("ok", lua.LString(line[1:])), next
	case '-':
		return f.field("err", lua.LString(line[1:])), next
	case '(':
		return f.field("big_number", lua.LString(line[1:])), next
	case ',':
		n, _ := strconv.ParseFloat(string(line[1:]), 64)
		return f.field("double", lua.LNumber(n)), next
	case '#':
		return lua.LBool(len(line) > 1 && line[1] == 't'), next
	case '*', '%', '~', '>':
		return f.collection(raw, line, next)
	case '|': // skip the attributes, which scripts do not receive; the reply follows them
		n, _ := strconv.Atoi(string(line[1:]))
		for range 2 * n {
			_, used := f.value(raw[next:])
			next += used
		}
		v, used := f.value(raw[next:])
		return v, next + used
	}
	return lua.LNil, next // the reply '_' is null
}

// collection converts an array, map or set to a table. line is the reply's
// first line, and next is the position after it in raw. It returns the position
// after the reply.
func (f frame) collection(raw, line []byte, next int) (lua.LValue, int) {
	n, _ := strconv.Atoi(string(line[1:]))
	if n < 0 {
		return lua.LFalse, next
	}
	f.budget.grow(32 * n)
	read := func() lua.LValue {
		v, size := f.value(raw[next:])
		next += size
		return v
	}
	if line[0] == '*' || line[0] == '>' {
		t := f.L.CreateTable(n, 0)
		for i := range n {
			t.RawSetInt(i+1, read())
		}
		return t, next
	}
	t, name := f.L.CreateTable(0, n), "set"
	if line[0] == '%' {
		name = "map"
	}
	for range n {
		key, value := read(), lua.LValue(lua.LTrue)
		if name == "map" {
			value = read()
		}
		if key != lua.LNil {
			f.L.RawSet(t, key, value)
		}
	}
	return f.field(name, t), next
}

func (f frame) verbatim(text []byte) lua.LValue {
	inner := f.L.CreateTable(0, 2)
	if len(text) > 4 {
		inner.RawSetString("format", lua.LString(text[:3]))
		inner.RawSetString("string", lua.LString(text[4:]))
	}
	return f.field("verbatim_string", inner)
}

// field returns a table with a single field.
func (f frame) field(name string, v lua.LValue) *lua.LTable {
	t := f.L.CreateTable(0, 1)
	t.RawSetString(name, v)
	return t
}

// cutLine returns the first line of raw without the line end. next is the
// position of the following line.
func cutLine(raw []byte) (line []byte, next int) {
	if end := bytes.IndexByte(raw, '\r'); end >= 0 {
		return raw[:end], end + 2
	}
	return raw, len(raw)
}

// maxReplyDepth is the maximum nesting depth of tables in a script's result. In
// Redis, Lua's stack is full at this depth.
const maxReplyDepth = 7994

// appendReply converts a script's return value into a reply, and
// appends the reply to out. depth is the number of tables around the value.
func (r *Runner) appendReply(out []byte, v lua.LValue, depth int) []byte {
	proto := r.job.Proto
	if depth > maxReplyDepth {
		return resp.AppendError(out, "ERR reached lua stack limit")
	}
	if int64(len(out)) > r.engine.config.MemoryBytes {
		r.budget.stop(errMemory)
	}
	r.budget.spend(1)
	text, _ := v.(lua.LString)
	if r.job.ReplyBytes > 0 && len(out)+len(text) > r.job.ReplyBytes {
		r.tooLong = true
	}
	if r.budget.done != nil || r.tooLong {
		return out // the reply is not sent, so the rest can be left out
	}
	switch v := v.(type) {
	case lua.LString:
		return resp.AppendBulk(out, string(v))
	case lua.LNumber:
		return resp.AppendInt(out, truncate(float64(v)))
	case lua.LBool:
		switch {
		case r.proto == 3:
			return resp.AppendBool(out, proto, bool(v))
		case bool(v):
			return resp.AppendInt(out, 1)
		}
		return resp.AppendNull(out, proto)
	case *lua.LTable:
		return r.appendTable(out, r.underlying(v), depth)
	}
	return resp.AppendNull(out, proto)
}

// appendTable appends a table to a reply. Usually, the table becomes an array.
// A field such as "err" or "map" selects another type.
func (r *Runner) appendTable(out []byte, t *lua.LTable, depth int) []byte {
	proto := r.job.Proto
	if key, _ := t.Next(lua.LNil); key == lua.LNil {
		return resp.AppendArray(out, 0)
	}
	if text, ok := stringField(t, "err"); ok {
		r.failed = r.failed || depth == 0
		return resp.AppendError(out, text)
	}
	if text, ok := stringField(t, "ok"); ok {
		return resp.AppendSimple(out, lineEnds.Replace(text))
	}
	if n, ok := t.RawGetString("double").(lua.LNumber); ok {
		return resp.AppendDouble(out, proto, float64(n))
	}
	if inner, ok := t.RawGetString("map").(*lua.LTable); ok {
		return r.appendKeys(out, inner, true, depth)
	}
	if inner, ok := t.RawGetString("set").(*lua.LTable); ok {
		return r.appendKeys(out, inner, false, depth)
	}
	if text, ok := stringField(t, "big_number"); ok {
		if proto == 3 {
			return append(append(append(out, '('), lineEnds.Replace(text)...), "\r\n"...)
		}
		return resp.AppendBulk(out, lineEnds.Replace(text))
	}
	if inner, ok := t.RawGetString("verbatim_string").(*lua.LTable); ok {
		text, isText := stringField(inner, "string")
		format, isFormat := stringField(inner, "format")
		if isText && isFormat {
			return appendVerbatim(out, proto, text, format)
		}
	}
	n := 0
	for t.RawGetInt(n+1) != lua.LNil {
		n++
	}
	out = resp.AppendArray(out, n)
	for i := range n {
		out = r.appendReply(out, t.RawGetInt(i+1), depth+1)
	}
	return out
}

// appendKeys appends the keys of a table as a set or, if isMap is true, the
// keys and values as a map.
func (r *Runner) appendKeys(out []byte, t *lua.LTable, isMap bool, depth int) []byte {
	n := 0
	t.ForEach(func(lua.LValue, lua.LValue) { n++ })
	if isMap {
		out = resp.AppendMap(out, r.job.Proto, n)
	} else {
		out = resp.AppendSet(out, r.job.Proto, n)
	}
	for key, value := t.Next(lua.LNil); key != lua.LNil; key, value = t.Next(key) {
		out = r.appendReply(out, key, depth+1)
		if isMap {
			out = r.appendReply(out, value, depth+1)
		}
	}
	return out
}

func appendVerbatim(out []byte, proto int, text, format string) []byte {
	if proto != 3 {
		return resp.AppendBulk(out, text)
	}
	return fmt.Appendf(out, "=%d\r\n%s:%s\r\n", len(text)+4, (format + "   ")[:3], text)
}

// stringField returns a field of a table if the field is a string.
func stringField(t *lua.LTable, name string) (string, bool) {
	text, ok := t.RawGetString(name).(lua.LString)
	return string(text), ok
}

// lineEnds replaces line endings with spaces, since some replies must be a single
// line.
var lineEnds = strings.NewReplacer("\r", " ", "\n", " ")

// appendFailure appends the error reply for a script that ended with an error.
func (r *Runner) appendFailure(out []byte, err error) []byte {
	var message string
	switch v := errorValue(err).(type) {
	case *lua.LTable:
		message = "ERR unknown error"
		if text, ok := stringField(v, "err"); ok {
			message = text
		}
	default:
		message = "ERR " + v.String()
	}
	if why := r.budget.err; why != nil {
		message = "ERR " + why.Error()
	}
	if r.errorLine > 0 {
		chunk := r.errorChunk
		if given, ok := r.sources[chunk]; ok {
			chunk = given
		} else if chunk == chunkName {
			chunk = "@" + chunkName
		}
		message += " script: " + r.job.Script.Hash + ", on " + chunk + ":" + strconv.Itoa(r.errorLine) + "."
	}
	return resp.AppendError(out, message)
}
