package script

import (
	"slices"

	lua "github.com/yuin/gopher-lua"
)

var tableLibrary = library{name: "table", functions: map[string]function{
	"concat": tableConcat, "foreach": tableForeach, "foreachi": tableForeachi, "getn": tableGetn,
	"insert": tableInsert, "maxn": tableMaxn, "remove": tableRemove, "setn": tableSetn, "sort": tableSort,
}}

func tableConcat(f frame) int {
	t := f.underlying(f.table(1))
	separator := f.optStr(2, "")
	first, last := f.optInt(3, 1), f.optInt(4, t.Len())
	b := f.build[:0]
	for i := first; i <= last; i++ {
		v := t.RawGetInt(i)
		var ok bool
		if b, ok = appendText(b, v); !ok {
			f.fail("invalid value (%s) at index %d in table for 'concat'", v.Type(), i)
		}
		if i < last {
			b = append(b, separator...)
		}
		f.checkBytes(len(b))
	}
	return f.pushBuilt(b)
}

func tableForeach(f frame) int {
	t := f.underlying(f.table(1))
	visit := f.L.CheckFunction(2)
	for key, value := t.Next(lua.LNil); key != lua.LNil; key, value = t.Next(key) {
		f.pushAll(visit, key, value)
		if result := f.call(2); result != lua.LNil {
			return f.push(result)
		}
	}
	return 0
}

func tableForeachi(f frame) int {
	t := f.underlying(f.table(1))
	visit := f.L.CheckFunction(2)
	for i := range t.Len() {
		f.pushAll(visit, number(float64(i+1)), t.RawGetInt(i+1))
		if result := f.call(2); result != lua.LNil {
			return f.push(result)
		}
	}
	return 0
}

func tableGetn(f frame) int { return f.pushNumber(float64(f.underlying(f.table(1)).Len())) }

func tableSetn(f frame) int {
	f.table(1)
	f.fail("'setn' is obsolete")
	return 0
}

func tableMaxn(f frame) int {
	most := 0.0
	f.underlying(f.table(1)).ForEach(func(key, _ lua.LValue) {
		if n, ok := key.(lua.LNumber); ok {
			most = max(most, float64(n))
		}
	})
	return f.pushNumber(most)
}

func tableInsert(f frame) int {
	t := f.writable(f.table(1))
	end := t.Len() + 1
	switch f.L.GetTop() {
	case 2:
		t.RawSetInt(end, f.L.Get(2))
		return 0
	case 3:
	default:
		f.fail("wrong number of arguments to 'insert'")
	}
	at := f.integer(2)
	if at >= 1 && at < end {
		t.RawSetInt(end, lua.LNil) // extend the table, so that the last element can be moved
		for i := end; i > at; i-- {
			t.RawSetInt(i, t.RawGetInt(i-1))
		}
	}
	t.RawSet(lua.LNumber(at), f.L.Get(3))
	return 0
}

func tableRemove(f frame) int {
	t := f.writable(f.table(1))
	end := t.Len()
	at := f.optInt(2, end)
	if at < 1 || at > end {
		return 0
	}
	return f.push(t.Remove(at))
}

func tableSort(f frame) int {
	t := f.writable(f.table(1))
	var before *lua.LFunction
	if f.L.Get(2) != lua.LNil {
		before = f.L.CheckFunction(2)
	}
	values := make([]lua.LValue, t.Len())
	for i := range values {
		values[i] = t.RawGetInt(i + 1)
	}
	less := func(a, b lua.LValue) bool {
		f.budget.spend(1)
		if before != nil {
			f.pushAll(before, a, b)
			return lua.LVAsBool(f.call(2))
		}
		return f.less(a, b)
	}
	slices.SortFunc(values, func(a, b lua.LValue) int {
		switch {
		case less(a, b):
			return -1
		case less(b, a):
			return 1
		}
		return 0
	})
	for i, v := range values {
		t.RawSetInt(i+1, v)
	}
	return 0
}

// less reports whether a < b, with Lua's rules and metatables.
func (f frame) less(a, b lua.LValue) bool {
	if x, ok := a.(lua.LNumber); ok {
		if y, ok := b.(lua.LNumber); ok {
			return x < y
		}
	}
	if a.Type() != b.Type() {
		f.failWithoutPosition("attempt to compare %s with %s", a.Type(), b.Type())
	}
	if a.Type() != lua.LTString && f.L.GetMetaField(a, "__lt") == lua.LNil {
		f.failWithoutPosition("attempt to compare two %s values", a.Type())
	}
	return f.L.LessThan(a, b)
}
