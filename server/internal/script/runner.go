package script

import (
	"iter"
	"sync/atomic"

	lua "github.com/yuin/gopher-lua"
)

// The limits of a Lua state.
const (
	registryValues     = 1 << 10
	maxRegistryValues  = 1 << 20
	registryGrowValues = 4 << 10
	maxCallDepth       = 20_000 // maximum number of nested Lua functions, like LUAI_MAXCALLS in Redis
	maxNativeDepth     = 200    // maximum number of nested Go functions that call Lua, like LUAI_MAXCCALLS in Redis
	keepBufferBytes    = 64 << 10
	maxReusableChecks  = 1000 // a Lua state is not reused after a script that needed more calls to budget.check than this
)

// maxArrayIndex is the largest index in the array part of a Lua table. Without
// this limit, an assignment to a large index would create an array of that
// length.
const maxArrayIndex = 4 << 20

func init() { lua.MaxArrayIndex = maxArrayIndex }

// Job describes one run of a script.
type Job struct {
	Script     *Script
	Keys, Args [][]byte // valid until the script has begun
	// ReadOnly means that write commands are refused. The Host must enforce this.
	ReadOnly bool
	Proto    int // protocol version of the client
	Host     Host
	// Out is the buffer to which Take appends the reply.
	Out []byte
	// ReplyBytes limits the length of the reply; see Runner.TooLong. 0 means no limit.
	ReplyBytes int
}

// Runner has a Lua state, and runs one script at a time on a coroutine. A
// script begins on the goroutine that calls Start. If the script runs for too long,
// Start returns, and the goroutine that calls Finish runs the rest:
//
//	idle -> Start -> done -> Release
//	          \-> not done -> Finish (another goroutine) -> Release
type Runner struct {
	engine *Engine
	state  *lua.LState
	budget *budget
	resume func() (struct{}, bool)
	close  func()
	yield  func(struct{}) bool

	job         Job
	failed      bool
	tooLong     bool  // see TooLong
	fault       any   // value of a panic in the Host
	detached    bool  // the script has run for a long time, so Start has returned
	running     bool  // a script has begun, and has not ended yet
	discard     bool  // the Lua state must not be used for another script
	uses        int   // number of scripts that have used the Lua state
	flushes     int64 // Engine.flushes when the Lua state was created
	proto       int   // protocol version that the script has chosen with redis.setresp
	nativeDepth int   // number of nested Go functions that call Lua
	pausedAt    int64 // the time on Config.Clock at which Start left the script unfinished
	waitNanos   int64 // from then until Finish
	killed      atomic.Bool
	wrote       atomic.Bool

	keys, args *lua.LTable
	functions  map[*Script]*lua.LFunction
	handler    *lua.LFunction
	errorLine  int
	errorChunk string
	sources    map[string]string // maps a chunk's name in error messages to the name that loadstring was given
	libraries
	scratch
}

// scratch holds buffers that successive calls reuse.
type scratch struct {
	packed []byte   // the arguments of a command, one after the other
	ends   []int    // end offset of each argument in the packed buffer
	argv   [][]byte // the arguments, as subslices of the packed buffer
	reply  []byte   // the reply of a command
	build  []byte   // the string that a library function creates
	result []byte   // the reply of the script
}

func newRunner(e *Engine) *Runner {
	r := &Runner{engine: e, flushes: e.flushes.Load(), functions: map[*Script]*lua.LFunction{}, sources: map[string]string{}}
	r.state = lua.NewState(lua.Options{
		SkipOpenLibs: true, CallStackSize: maxCallDepth, MinimizeStackMemory: true,
		RegistrySize: registryValues, RegistryMaxSize: maxRegistryValues, RegistryGrowStep: registryGrowValues,
	})
	r.budget = &budget{runner: r}
	r.openLibraries()
	r.handler = r.state.NewFunction(r.locate)
	r.state.SetContext(r.budget)
	r.resume, r.close = iter.Pull(func(yield func(struct{}) bool) {
		r.yield = yield
		for {
			r.run()
			r.running = false
			if !yield(struct{}{}) {
				return
			}
		}
	})
	return r
}

// Start begins a script, and reports whether the script has ended. If not, call
// Finish on a goroutine that can afford to block for a long time.
func (r *Runner) Start(job Job) (done bool) {
	r.job, r.failed, r.detached, r.running = job, false, false, true
	r.uses++
	r.waitNanos = 0
	r.killed.Store(false)
	r.wrote.Store(false)
	r.budget.begin(r.engine.config.Clock())
	r.resume()
	if r.running {
		r.job.Out = nil // the caller may use this buffer again
		r.pausedAt = r.engine.config.Clock()
	}
	return !r.running
}

// Finish runs the rest of a script that has not ended in Start.
func (r *Runner) Finish() {
	r.waitNanos = r.engine.config.Clock() - r.pausedAt
	for r.running {
		r.resume()
	}
	r.discard = r.discard || r.budget.checks > maxReusableChecks // a long script may have left a lot of memory in use
}

// Detach makes Start return now. Call it on the script's goroutine, for
// instance in Host.Call, before work that may be slow. After Start has
// returned, Detach has no effect.
func (r *Runner) Detach() {
	if r.detached {
		return
	}
	r.detached = true
	if !r.yield(struct{}{}) {
		panic("script: a running script was closed")
	}
}

// TooLong reports whether the last script's reply was left out, since it had more than Job.ReplyBytes.
func (r *Runner) TooLong() bool { return r.tooLong }

// Take returns the script's reply, and whether the reply is an error. If the
// script has ended in Start, the reply was appended to Job.Out. Otherwise, it
// is in a new buffer. After Take, the Runner can start another script.
func (r *Runner) Take() (out []byte, failed bool) {
	out = r.job.Out
	r.job = Job{}
	if cap(r.packed)+cap(r.reply)+cap(r.build)+cap(r.result) > keepBufferBytes {
		r.scratch = scratch{}
	}
	return out, r.failed
}

// Kill makes a running script end soon. It returns false if the script has
// written, since such a script must not be killed. Any goroutine may call Kill.
func (r *Runner) Kill() (ok bool) {
	if r.wrote.Load() {
		return false
	}
	r.killed.Store(true)
	return true
}

// GiveUp ends the running script before its next instruction. The Host calls it
// from Call, to run the script again later. The reply from the current run is
// meaningless.
func (r *Runner) GiveUp() { r.budget.stop(errGivenUp) }

// ElapsedNanos returns the time since the latest script began, without that between Start
// and Finish, in which it has only waited for a processor.
func (r *Runner) ElapsedNanos() int64 {
	return r.engine.config.Clock() - r.budget.start - r.waitNanos
}

// Detached reports whether Start has returned before the end of the script.
func (r *Runner) Detached() bool { return r.detached }

// Stale reports whether the Lua state should not be used for another script.
func (r *Runner) Stale() bool {
	return r.discard || r.uses > maxReuses || r.flushes != r.engine.flushes.Load()
}

// Wrote reports whether the script has run a command that may have changed
// data.
func (r *Runner) Wrote() bool { return r.wrote.Load() }

// run runs the script of r.job. It runs on the coroutine.
func (r *Runner) run() {
	L := r.state
	r.proto, r.nativeDepth, r.resumeDepth = 2, 0, 0
	random := r.randomState
	r.keys = r.fill(r.keys, r.job.Keys, "KEYS")
	r.args = r.fill(r.args, r.job.Args, "ARGV")
	L.Push(r.function(r.job.Script))
	r.errorChunk, r.errorLine = "", 0
	r.tooLong = false
	err := L.PCall(0, 1, r.handler)
	if r.fault != nil {
		panic(r.fault)
	}
	if err != nil {
		r.failed = true
		r.result = r.appendFailure(r.result[:0], err)
		L.SetTop(0)
	} else {
		value := L.Get(-1)
		L.SetTop(0)
		r.result = r.appendReply(r.result[:0], value, 0)
		if r.budget.err != nil { // the script was ended while the reply was formatted
			r.failed = true
			r.result = r.appendFailure(r.result[:0], r.budget.err)
		}
	}
	if r.tooLong {
		r.failed = false
	} else {
		r.job.Out = append(r.job.Out, r.result...)
	}
	if L.G.CurrentThread != nil && L.G.CurrentThread != L {
		r.discard = true
	}
	if r.seeded {
		r.seeded, r.randomState = false, random
	}
	r.json = defaultJSON
	clear(r.sources)
}

// function returns the script as a Lua function in this Lua state.
func (r *Runner) function(s *Script) *lua.LFunction {
	f := r.functions[s]
	if f == nil {
		if len(r.functions) >= maxStateFunctions {
			clear(r.functions)
		}
		f = r.state.NewFunctionFromProto(s.proto)
		r.functions[s] = f
	}
	return f
}

// fill sets KEYS or ARGV to a table with the values, and returns the table. It
// reuses the previous script's table t, unless that script has left something
// else in it.
func (r *Runner) fill(t *lua.LTable, values [][]byte, name string) *lua.LTable {
	for n := t.MaxN(); n > len(values); n-- {
		t.Remove(n)
	}
	setStrings(t, values)
	last := lua.LNil
	if len(values) > 0 {
		last = number(float64(len(values)))
	}
	if key, _ := t.Next(last); key != lua.LNil || t.Metatable != lua.LNil {
		t = r.state.CreateTable(len(values), 0)
		r.globals.RawSetString(name, t)
		setStrings(t, values)
	}
	return t
}

// setStrings sets the first elements of a table. Arguments such as a limit are
// often those of the previous run; keeping one saves two allocations.
func setStrings(t *lua.LTable, values [][]byte) {
	for i, v := range values {
		if had, ok := t.RawGetInt(i + 1).(lua.LString); !ok || string(had) != string(v) {
			t.RawSetInt(i+1, lua.LString(v))
		}
	}
}

// locate is called when an error is raised. It stores the position in the
// script, and returns the error unchanged.
func (r *Runner) locate(L *lua.LState) int {
	for level := 1; level < 3; level++ {
		at, ok := L.GetStack(level)
		if !ok {
			break
		}
		if _, err := L.GetInfo("Sl", at, lua.LNil); err != nil {
			break
		}
		if at.What != "G" {
			r.errorChunk, r.errorLine = at.Source, at.CurrentLine
			break
		}
	}
	return 1
}
