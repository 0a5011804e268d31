package script

import (
	"fmt"
	"math"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// frame is a call of a library function by a script. The embedded Runner holds
// the state that all calls share.
type frame struct {
	*Runner
	L    *lua.LState
	name string
}

// fail raises an error whose message begins with the position in the script.
func (f frame) fail(format string, args ...any) { f.L.RaiseError("%s", fmt.Sprintf(format, args...)) }

// failWithoutPosition raises an error whose message has no position.
func (f frame) failWithoutPosition(format string, args ...any) {
	f.L.Error(lua.LString(fmt.Sprintf(format, args...)), 0)
}

// raise raises a Lua value as an error.
func (f frame) raise(v lua.LValue) { f.L.Error(v, 0) }

// badArgument raises an error about one of the arguments. The first argument has
// position 1.
func (f frame) badArgument(at int, why string) {
	f.fail("bad argument #%d to '%s' (%s)", at, f.name, why)
}

// wrongType raises the error for an argument that does not have the wanted type.
func (f frame) wrongType(at int, want string) {
	got := "no value"
	if at <= f.L.GetTop() {
		got = f.L.Get(at).Type().String()
	}
	f.badArgument(at, want+" expected, got "+got)
}

// any returns the argument at a position. It raises an error if the argument is
// missing.
func (f frame) any(at int) lua.LValue {
	if at > f.L.GetTop() {
		f.badArgument(at, "value expected")
	}
	return f.L.Get(at)
}

// str returns an argument as a string. It accepts strings and numbers, and
// raises an error for other types.
func (f frame) str(at int) string {
	switch v := f.L.Get(at).(type) {
	case lua.LString:
		return string(v)
	case lua.LNumber:
		return string(appendNumber(nil, float64(v)))
	}
	f.wrongType(at, "string")
	return ""
}

// optStr works like str, but returns fallback if the argument is nil or
// missing.
func (f frame) optStr(at int, fallback string) string {
	if f.L.Get(at) == lua.LNil {
		return fallback
	}
	return f.str(at)
}

// num returns an argument as a number. It accepts numbers, and strings that
// contain a number, and raises an error for other values.
func (f frame) num(at int) float64 {
	switch v := f.L.Get(at).(type) {
	case lua.LNumber:
		return float64(v)
	case lua.LString:
		if n, ok := parseNumber(string(v)); ok {
			return n
		}
	}
	f.wrongType(at, "number")
	return 0
}

// integer returns an argument as f.num does, truncated to an integer.
func (f frame) integer(at int) int { return int(truncate(f.num(at))) }

// optInt works like integer, but returns fallback if the argument is nil or
// missing.
func (f frame) optInt(at, fallback int) int {
	if f.L.Get(at) == lua.LNil {
		return fallback
	}
	return f.integer(at)
}

func (f frame) table(at int) *lua.LTable {
	t, ok := f.L.Get(at).(*lua.LTable)
	if !ok {
		f.wrongType(at, "table")
	}
	return t
}

// push pushes a value onto the stack, and returns 1, the number of values.
func (f frame) push(v lua.LValue) int {
	f.L.Push(v)
	return 1
}

// pushAll pushes several values onto the stack, and returns how many it pushed.
func (f frame) pushAll(values ...lua.LValue) int {
	for _, v := range values {
		f.L.Push(v)
	}
	return len(values)
}

func (f frame) pushNumber(n float64) int { return f.push(number(n)) }

// pushBuilt pushes a string with the bytes b, and keeps the memory of b for the
// next string.
func (f frame) pushBuilt(b []byte) int {
	f.build = b
	f.budget.grow(len(b))
	return f.push(lua.LString(b))
}

// maxStack is the maximum number of values on the stack of a library function,
// including its arguments. It is equal to LUAI_MAXCSTACK in Redis's Lua.
const maxStack = 8000

// fits reports whether n more values fit on the stack.
func (f frame) fits(n int) bool { return n <= maxStack-f.L.GetTop() }

// checkStack raises an error if n more values do not fit on the stack. The
// second argument becomes a part of the error message.
func (f frame) checkStack(n int, what string) {
	if !f.fits(n) {
		f.fail("stack overflow (%s)", what)
	}
}

// MaxStringBytes is the maximum length of a string that a script can create.
const MaxStringBytes = 256 << 20

// checkBytes raises an error if a string of n bytes would be too long.
func (f frame) checkBytes(n int) {
	if n < 0 || n > MaxStringBytes || int64(n) > f.engine.config.MemoryBytes {
		f.fail("not enough memory")
	}
}

// reserve must be called before a string of n bytes is created. It raises an
// error if the string would be too long, and counts its memory.
func (f frame) reserve(n int) {
	f.checkBytes(n)
	f.budget.grow(n)
}

// text returns a value as tostring does, but ignores metatables.
func (f frame) text(v lua.LValue) string {
	switch v := v.(type) {
	case lua.LString:
		return string(v)
	case lua.LNumber:
		return string(appendNumber(nil, float64(v)))
	case *lua.LUserData:
		if v == f.null {
			return "userdata: (nil)"
		}
	case *lua.LFunction:
		if v.IsG {
			return fmt.Sprintf("builtin: %p", v)
		}
	}
	return v.String()
}

// call calls the Lua function that lies below its nargs arguments on the stack.
// It removes them all, and returns the function's first result.
func (f frame) call(nargs int) lua.LValue {
	f.enterNative()
	f.L.Call(nargs, 1)
	f.nativeDepth--
	result := f.L.Get(-1)
	f.L.Pop(1)
	return result
}

// enterNative increases nativeDepth, the number of nested Go functions that call
// Lua. It raises an error if there are too many.
func (f frame) enterNative() {
	if f.nativeDepth >= maxNativeDepth {
		f.fail("C stack overflow")
	}
	f.nativeDepth++
}

// errorWordings maps prefixes of gopher-lua's error messages to the
// corresponding Lua messages.
var errorWordings = []struct{ begin, want string }{
	{"attempt to call a non-function object", "attempt to call a nil value"},
	{"for statement init must be a number", "'for' initial value must be a number"},
	{"for statement limit must be a number", "'for' limit must be a number"},
	{"for statement step must be a number", "'for' step must be a number"},
	{"too many recursions in gettable", "loop in gettable"},
	{"too many recursions in settable", "loop in settable"},
	{"registry overflow", "stack overflow"},
	{"__unm undefined", "attempt to perform arithmetic on a nil value"},
	{"__len undefined", "attempt to get length of a nil value"},
	{"can not yield from outside of a coroutine", "attempt to yield across metamethod/C-call boundary"},
	{"can not resume a running thread", "cannot resume non-suspended coroutine"},
	{"can not resume a dead thread", "cannot resume dead coroutine"},
}

// reword translates a gopher-lua error message into Lua's wording.
func reword(message string) string {
	if strings.HasPrefix(message, "lua callstack overflow") {
		return "stack overflow"
	}
	place, what := "", message
	if strings.HasPrefix(message, chunkName+":") {
		if at := strings.Index(message, ": "); at > 0 {
			place, what = message[:at+2], message[at+2:]
		}
	}
	for _, f := range errorWordings {
		if strings.HasPrefix(what, f.begin) {
			return place + f.want
		}
	}
	var kind, other string
	if n, _ := fmt.Sscanf(what, "attempt to index a non-table object(%s", &kind); n == 1 {
		kind, _, _ = strings.Cut(kind, ")")
		return place + "attempt to index a " + kind + " value"
	}
	var operation string
	if n, _ := fmt.Sscanf(what, "cannot perform %s operation between %s and %s", &operation, &kind, &other); n == 3 {
		if kind == "number" {
			kind = other
		}
		return place + "attempt to perform arithmetic on a " + kind + " value"
	}
	if n, _ := fmt.Sscanf(what, "attempt to compare %s with %s", &kind, &other); n == 2 && kind == other {
		return place + "attempt to compare two " + kind + " values"
	}
	return message
}

// clampInt converts a number to an int, clamping it to the range of int32.
func clampInt(f float64) int {
	if math.IsNaN(f) {
		return 0
	}
	return int(max(math.MinInt32, min(f, math.MaxInt32)))
}
