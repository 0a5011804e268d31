package script

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// baseFunctions holds the functions of Lua's base library, such as print and
// pairs.
var baseFunctions = map[string]function{
	"assert": baseAssert, "collectgarbage": baseCollect, "error": baseError, "gcinfo": baseInfo,
	"getmetatable": baseGetMetatable, "ipairs": baseIpairs, "load": baseLoad, "loadstring": baseLoadString,
	"next": baseNext, "pairs": basePairs, "pcall": basePcall, "rawequal": baseRawEqual, "rawget": baseRawGet,
	"rawset": baseRawSet, "select": baseSelect, "setmetatable": baseSetMetatable, "tonumber": baseToNumber,
	"tostring": baseToString, "type": baseType, "unpack": baseUnpack, "xpcall": baseXpcall,
}

// osLibrary holds os.clock, the only function of the os library that scripts
// can use.
var osLibrary = library{name: "os", functions: map[string]function{
	"clock": func(f frame) int {
		return f.push(lua.LNumber(float64(f.engine.config.Clock()-f.budget.start) / 1e9))
	},
}}

func baseAssert(f frame) int {
	if lua.LVAsBool(f.any(1)) {
		return f.L.GetTop()
	}
	f.fail("%s", f.optStr(2, "assertion failed!"))
	return 0
}

// baseCollect implements collectgarbage. It does not collect garbage, since
// Go's runtime does that.
func baseCollect(f frame) int {
	option := f.optStr(1, "collect")
	switch option {
	case "collect", "stop", "restart", "step", "setpause", "setstepmul":
		return f.pushNumber(0)
	case "count":
		_, all := heapBytes()
		return f.pushNumber(float64(all) / 1024)
	}
	f.badArgument(1, "invalid option '"+option+"'")
	return 0
}

func baseInfo(f frame) int {
	_, all := heapBytes()
	return f.pushNumber(float64(all / 1024))
}

func baseError(f frame) int {
	v := f.L.Get(1)
	level := f.optInt(2, 1)
	if n, ok := v.(lua.LNumber); ok {
		v = lua.LString(appendNumber(nil, float64(n)))
	}
	if text, ok := v.(lua.LString); ok && level > 0 {
		if place := f.L.Where(level); place != "" && place != "[G]:" {
			v = lua.LString(place) + " " + text
		}
	}
	f.raise(v)
	return 0
}

func baseGetMetatable(f frame) int {
	v := f.any(1)
	if v == f.locked {
		return f.push(f.guard)
	}
	if t, ok := v.(*lua.LTable); ok && f.real[t] != nil {
		return f.push(lua.LNil)
	}
	return f.push(f.L.GetMetatable(v))
}

func ipairsNext(f frame) int {
	t, i := f.underlying(f.table(1)), f.integer(2)+1
	v := t.RawGetInt(i)
	if v == lua.LNil {
		return f.push(lua.LNil)
	}
	return f.pushAll(number(float64(i)), v)
}

func baseIpairs(f frame) int { return f.pushAll(f.inext, f.table(1), small[0]) }

func baseNext(f frame) int {
	shown := f.underlying(f.table(1))
	key := f.L.Get(2)
	for {
		var value lua.LValue
		if key, value = shown.Next(key); key == lua.LNil {
			return f.push(lua.LNil)
		}
		if name, ok := key.(lua.LString); ok && shown == f.globals && isHidden(string(name)) {
			continue
		}
		return f.pushAll(key, value)
	}
}

func basePairs(f frame) int { return f.pushAll(f.next, f.table(1), lua.LNil) }

func baseLoadString(f frame) int {
	source := f.str(1)
	return f.load(source, f.optStr(2, source))
}

func baseLoad(f frame) int {
	if f.L.Get(1).Type() != lua.LTFunction {
		f.wrongType(1, "function")
	}
	name := f.optStr(2, "=(load)")
	var source []byte
	for {
		f.L.Push(f.L.Get(1))
		piece, ok := f.call(0).(lua.LString)
		if !ok || piece == "" {
			return f.load(string(source), name)
		}
		if len(source)+len(piece) > MaxScriptBytes {
			f.fail("not enough memory")
		}
		source = append(source, piece...)
	}
}

// load compiles source and pushes the resulting function. If source has an
// error, load pushes nil and the error message. It returns the number of pushed
// values.
func (f frame) load(source, name string) int {
	if strings.HasPrefix(source, "\x1b") {
		return f.pushAll(lua.LNil, lua.LString("binary chunks are not supported"))
	}
	given := name
	if name != "" && (name[0] == '=' || name[0] == '@') {
		name = name[1:]
	} else {
		line, _, more := strings.Cut(name, "\n")
		if more || len(line) > 40 {
			line = line[:min(len(line), 37)] + "..."
		}
		name = `[string "` + line + `"]`
	}
	f.budget.grow(16 * len(source))
	f.sources[name] = given
	proto, err := compileChunk(source, name)
	if err != nil {
		return f.pushAll(lua.LNil, lua.LString(err.Error()))
	}
	return f.push(f.state.NewFunctionFromProto(proto))
}

func basePcall(f frame) int {
	n := f.protected(max(0, f.L.GetTop()-1), nil)
	if n == 2 && f.L.Get(-2) == lua.LFalse {
		if t, ok := f.L.Get(-1).(*lua.LTable); ok { // redis.call raises errors as tables; return the table's message instead
			if text, ok := stringField(t, "err"); ok {
				f.L.Pop(1)
				f.L.Push(lua.LString(text))
			}
		}
	}
	return n
}

func baseXpcall(f frame) int {
	handler, _ := f.L.Get(2).(*lua.LFunction)
	f.L.SetTop(1)
	return f.protected(0, handler)
}

// protected calls the function that lies below its nargs arguments on the
// stack. It pushes true and the results or, after an error, false and the
// error. It returns the number of pushed values.
func (f frame) protected(nargs int, handler *lua.LFunction) int {
	bottom := max(0, f.L.GetTop()-nargs-1)
	if called := f.L.Get(bottom + 1); called.Type() != lua.LTFunction && f.L.GetMetaField(called, "__call") == lua.LNil {
		kind := called.Type().String()
		if f.L.GetTop() == 0 {
			kind = "boolean"
		}
		return f.pushAll(lua.LFalse, lua.LString("attempt to call a "+kind+" value"))
	}
	f.enterNative()
	nativeDepth, resumeDepth := f.nativeDepth, f.resumeDepth
	err := f.L.PCall(nargs, lua.MultRet, handler)
	f.nativeDepth, f.resumeDepth = nativeDepth-1, resumeDepth
	if err == nil {
		f.L.Insert(lua.LTrue, bottom+1)
		return f.L.GetTop() - bottom
	}
	f.L.SetTop(bottom)
	return f.pushAll(lua.LFalse, errorValue(err))
}

// errorValue returns the Lua value that an error of gopher-lua contains.
func errorValue(err error) lua.LValue {
	failure, ok := err.(*lua.ApiError)
	if !ok {
		return lua.LString(err.Error())
	}
	if message, ok := failure.Object.(lua.LString); ok {
		return lua.LString(reword(string(message)))
	}
	return failure.Object
}

func baseRawEqual(f frame) int { return f.push(lua.LBool(f.L.RawEqual(f.any(1), f.any(2)))) }

func baseRawGet(f frame) int { return f.push(f.underlying(f.table(1)).RawGet(f.any(2))) }

func baseRawSet(f frame) int {
	t := f.writable(f.table(1))
	f.L.RawSet(t, f.any(2), f.any(3))
	f.L.SetTop(1)
	return 1
}

func baseSelect(f frame) int {
	top := f.L.GetTop()
	if s, ok := f.L.Get(1).(lua.LString); ok && s != "" && s[0] == '#' {
		return f.pushNumber(float64(top - 1))
	}
	at := f.integer(1)
	if at < 0 {
		at += top
	}
	if at < 1 {
		f.badArgument(1, "index out of range")
	}
	return max(0, top-at)
}

func baseSetMetatable(f frame) int {
	t := f.table(1)
	meta := f.L.Get(2)
	if meta != lua.LNil && meta.Type() != lua.LTTable || f.L.GetTop() < 2 {
		f.badArgument(2, "nil or table expected")
	}
	f.writable(t)
	if old, ok := t.Metatable.(*lua.LTable); ok && old.RawGetString("__metatable") != lua.LNil {
		f.fail("cannot change a protected metatable")
	}
	t.Metatable = meta
	f.L.SetTop(1)
	return 1
}

func baseToNumber(f frame) int {
	base := f.optInt(2, 10)
	if base == 10 {
		switch v := f.any(1).(type) {
		case lua.LNumber:
			return f.push(v)
		case lua.LString:
			if n, ok := parseNumber(string(v)); ok {
				return f.pushNumber(n)
			}
		}
		return f.push(lua.LNil)
	}
	text := f.str(1)
	if base < 2 || base > 36 {
		f.badArgument(2, "base out of range")
	}
	if n, ok := parseBase(text, base); ok {
		return f.pushNumber(n)
	}
	return f.push(lua.LNil)
}

func baseToString(f frame) int {
	v := f.any(1)
	if _, isString := v.(lua.LString); isString {
		return f.push(v)
	}
	if t, ok := v.(*lua.LTable); ok && f.real[t] != nil {
		return f.push(lua.LString(v.String()))
	}
	if meta := f.L.GetMetaField(v, "__tostring"); meta != lua.LNil {
		f.pushAll(meta, v)
		return f.push(f.call(1))
	}
	return f.push(lua.LString(f.text(v)))
}

// typeNames holds the name of each type as a Lua string.
var typeNames = func() (names [lua.LTChannel + 1]lua.LValue) {
	for i := range names {
		names[i] = lua.LString(lua.LValueType(i).String())
	}
	return names
}()

func baseType(f frame) int { return f.push(typeNames[f.any(1).Type()]) }

func baseUnpack(f frame) int {
	t := f.underlying(f.table(1))
	first, last := f.optInt(2, 1), f.optInt(3, t.Len())
	if first > last {
		return 0
	}
	n := last - first + 1
	if n <= 0 || !f.fits(n) {
		f.fail("too many results to unpack")
	}
	for i := first; i <= last; i++ {
		f.L.Push(t.RawGetInt(i))
	}
	return n
}

// concat implements a..b..c, and pushes the result.
func concat(f frame) int {
	top := f.L.GetTop()
	total := 0
	for i := 1; i <= top; i++ {
		switch v := f.L.Get(i).(type) {
		case lua.LString:
			total += len(v)
		case lua.LNumber:
			total += 24
		default:
			return concatSlowly(f, top)
		}
	}
	f.reserve(total)
	b := f.build[:0]
	for i := 1; i <= top; i++ {
		b, _ = appendText(b, f.L.Get(i))
	}
	f.build = b
	return f.push(lua.LString(b))
}

// concatSlowly implements concat for the case where some values are neither
// strings nor numbers. It joins from the right, as Lua does.
func concatSlowly(f frame, top int) int {
	right := f.L.Get(top)
	for i := top - 1; i > 0; i-- {
		left := f.L.Get(i)
		if lua.LVCanConvToString(left) && lua.LVCanConvToString(right) {
			a, b := f.text(left), f.text(right)
			f.reserve(len(a) + len(b))
			right = lua.LString(a + b)
			continue
		}
		op := f.L.GetMetaField(left, "__concat")
		if op == lua.LNil {
			op = f.L.GetMetaField(right, "__concat")
		}
		if op == lua.LNil {
			wrong := left
			if lua.LVCanConvToString(left) {
				wrong = right
			}
			f.fail("attempt to concatenate a %s value", wrong.Type())
		}
		f.pushAll(op, left, right)
		right = f.call(2)
	}
	return f.push(right)
}
