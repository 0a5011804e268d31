package script

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// errReadOnly is the error message for an attempt to modify a global or a library.
const errReadOnly = "Attempt to modify a readonly table"

// libraries holds the globals and libraries of a Lua state. Scripts can use
// them only through read-only tables.
type libraries struct {
	globals     *lua.LTable                 // the table of all globals, including hidden ones
	real        map[*lua.LTable]*lua.LTable // maps each read-only table to its underlying table
	locked      *lua.LTable                 // the read-only table that scripts see as _G
	guard       *lua.LTable                 // the read-only table that scripts see as the metatable of _G
	null        *lua.LUserData              // the value cjson.null
	next        *lua.LFunction
	inext       *lua.LFunction
	json        jsonConfig
	resumeDepth int // number of nested coroutines

	randomState uint64
	seeded      bool // the running script has called math.randomseed
}

// function is the type of library functions. It returns the number of results
// that it has pushed.
type function func(f frame) int

// library holds the functions and constants of a library. The base library has
// the name "", and its functions are globals.
type library struct {
	name      string
	functions map[string]function
	constants map[string]lua.LValue
}

// allLibraries returns all libraries. It cannot be a variable: the libraries
// use the compiler, and the compiler uses the names of the libraries, which
// would be an initialisation cycle.
func allLibraries() []library {
	return []library{
		{"", baseFunctions, map[string]lua.LValue{"_VERSION": lua.LString("Lua 5.1")}},
		stringLibrary, tableLibrary, mathLibrary, bitLibrary, structLibrary,
		jsonLibrary, msgpackLibrary, coroutineLibrary, osLibrary, redisLibrary,
	}
}

// hasGlobalAlias holds the names of library functions and constants, such as
// "redis.call", that also exist as a global. See rewriter.
var hasGlobalAlias = map[string]bool{}

func init() {
	for _, lib := range allLibraries() {
		if lib.name == "" {
			continue
		}
		for name := range lib.functions {
			hasGlobalAlias[lib.name+"."+name] = true
		}
		for name := range lib.constants {
			hasGlobalAlias[lib.name+"."+name] = true
		}
	}
}

// openLibraries creates the globals of a new Lua state.
func (r *Runner) openLibraries() {
	L := r.state
	r.globals = L.Get(lua.GlobalsIndex).(*lua.LTable)
	r.real = map[*lua.LTable]*lua.LTable{}
	r.null = L.NewUserData()
	r.json = defaultJSON
	r.randomState = (firstRandomState + randomStep*uint64(r.engine.states.Add(1))) & randomMask
	r.keys, r.args = L.CreateTable(0, 0), L.CreateTable(0, 0)
	r.globals.RawSetString("KEYS", r.keys)
	r.globals.RawSetString("ARGV", r.args)
	for _, lib := range allLibraries() {
		r.open(lib)
	}
	r.next = r.builtin("next", baseNext)
	r.inext = r.builtin("ipairs", ipairsNext)
	r.globals.RawSetString(concatName, r.builtin("concat", concat))
	r.globals.RawSetString(boundName, r.builtin("bound", loopBound))
	r.globals.RawSetString("redis.call"+quietSuffix, r.builtin("call", redisCallQuiet))
	r.globals.RawSetString("__redis__err__handler", r.builtin("handler", func(f frame) int { return 1 }))
	r.locked = r.readOnly(r.globals)
	r.globals.RawSetString("_G", r.locked)
	guard := L.CreateTable(0, 1)
	guard.RawSetString("__index", r.builtin("index", missingGlobal))
	r.guard = r.readOnly(guard)
	meta := L.CreateTable(0, 2)
	meta.RawSetString("__index", r.builtin("index", missingGlobal))
	meta.RawSetString("__newindex", r.builtin("newindex", refuseChange))
	r.globals.Metatable = meta
}

// open adds the functions and constants of a library to the globals.
func (r *Runner) open(lib library) {
	table, prefix := r.globals, ""
	if lib.name != "" {
		table, prefix = r.state.CreateTable(0, len(lib.functions)), lib.name+"."
	}
	set := func(name string, v lua.LValue) {
		table.RawSetString(name, v)
		r.globals.RawSetString(prefix+name, v)
	}
	for name, f := range lib.functions {
		set(name, r.builtin(name, f))
	}
	for name, v := range lib.constants {
		set(name, v)
	}
	if lib.name == "" {
		return
	}
	switch lib.name {
	case "cjson":
		set("null", r.null)
	case "redis":
		set("REDIS_VERSION", lua.LString(r.engine.config.Version))
		set("REDIS_VERSION_NUM", lua.LNumber(r.engine.config.VersionNumber))
	}
	shown := r.readOnly(table)
	r.globals.RawSetString(lib.name, shown)
	if lib.name == "string" {
		meta := r.state.CreateTable(0, 2)
		meta.RawSetString("__index", shown)
		meta.RawSetString("__metatable", r.readOnly(meta))
		r.state.SetMetatable(lua.LString(""), meta)
	}
}

// builtin returns a library function as a Lua value.
func (r *Runner) builtin(name string, f function) *lua.LFunction {
	return r.state.NewFunction(func(L *lua.LState) int { return f(frame{r, L, name}) })
}

// readOnly returns a table that is a read-only view of the given table. The
// view is empty: its metatable looks up values in the underlying table, and
// refuses changes.
func (r *Runner) readOnly(table *lua.LTable) *lua.LTable {
	shown := r.state.CreateTable(0, 0)
	meta := r.state.CreateTable(0, 2)
	if table == r.globals {
		meta.RawSetString("__index", r.builtin("index", globalIndex))
	} else {
		meta.RawSetString("__index", table)
	}
	meta.RawSetString("__newindex", r.builtin("newindex", refuseChange))
	shown.Metatable = meta
	r.real[shown] = table
	return shown
}

// underlying returns the table behind a read-only view. For other tables, it
// returns t itself.
func (r *Runner) underlying(t *lua.LTable) *lua.LTable {
	if t.Metatable != lua.LNil {
		if real, ok := r.real[t]; ok {
			return real
		}
	}
	return t
}

// writable returns t, or raises an error if t is a read-only table.
func (f frame) writable(t *lua.LTable) *lua.LTable {
	if t.Metatable != lua.LNil && f.real[t] != nil {
		f.failWithoutPosition(errReadOnly)
	}
	return t
}

// missingGlobal raises the error for the use of a global that does not exist.
func missingGlobal(f frame) int {
	f.fail("Script attempted to access nonexistent global variable '%s'", f.text(f.L.Get(2)))
	return 0
}

// globalIndex returns the value of a field of _G.
func globalIndex(f frame) int {
	key := f.L.Get(2)
	if name, ok := key.(lua.LString); ok && isHidden(string(name)) {
		return missingGlobal(f)
	}
	value := f.globals.RawGet(key)
	if value == lua.LNil {
		return missingGlobal(f)
	}
	return f.push(value)
}

// isHidden reports whether a global is hidden from scripts. Only the
// rewriter uses these globals.
func isHidden(name string) bool { return strings.ContainsAny(name, ".\x00") }

// refuseChange raises the error for an attempt to modify a read-only table.
func refuseChange(f frame) int {
	f.fail(errReadOnly)
	return 0
}
