package script

import (
	"math"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// redisLibrary holds the functions and constants of the "redis" table. It lacks
// those for SCRIPT DEBUG, which this server does not support.
var redisLibrary = library{
	name: "redis",
	functions: map[string]function{
		"call": redisCall, "pcall": redisPcall, "error_reply": redisErrorReply, "status_reply": redisStatusReply,
		"sha1hex": redisHash, "log": redisLog, "setresp": redisSetResp, "acl_check_cmd": redisAllowed,
		"replicate_commands": redisReplicateCommands, "set_repl": redisSetRepl,
	},
	constants: map[string]lua.LValue{
		"LOG_DEBUG": lua.LNumber(LogDebug), "LOG_VERBOSE": lua.LNumber(LogVerbose),
		"LOG_NOTICE": lua.LNumber(LogNotice), "LOG_WARNING": lua.LNumber(LogWarning),
		"REPL_NONE": lua.LNumber(0), "REPL_AOF": lua.LNumber(1), "REPL_SLAVE": lua.LNumber(2),
		"REPL_REPLICA": lua.LNumber(2), "REPL_ALL": lua.LNumber(3),
	},
}

func redisCall(f frame) int {
	v, _ := f.value(f.mustRun())
	return f.push(v)
}

// redisCallQuiet implements redis.call where the script does not use the
// result. It does not convert the reply to a Lua value.
func redisCallQuiet(f frame) int {
	f.mustRun()
	return 0
}

func redisPcall(f frame) int {
	args, problem := f.arguments()
	if problem != nil {
		return f.push(problem)
	}
	f.callHost(args)
	v, _ := f.value(f.reply)
	return f.push(v)
}

// mustRun runs the Redis command whose arguments are on the stack, and returns
// the reply. It raises an error if the arguments are invalid or the reply is an
// error.
func (f frame) mustRun() []byte {
	args, problem := f.arguments()
	if problem != nil {
		f.raise(problem)
	}
	f.callHost(args)
	if f.reply[0] == '-' {
		v, _ := f.value(f.reply)
		f.raise(v)
	}
	return f.reply
}

// callHost runs a command through the Host, and stores the reply in f.reply. If
// the Host panics, callHost keeps the panic's value, and Runner.run panics with
// it again. Otherwise, Lua would treat the panic as a script error.
func (f frame) callHost(args [][]byte) {
	f.budget.spend(callInstructions)
	returned := false
	defer func() {
		if !returned {
			f.fault = recover()
			f.budget.stop(errGivenUp)
			f.reply = append(f.reply[:0], "-ERR\r\n"...)
		}
	}()
	reply, wrote := f.job.Host.Call(args, f.proto, f.reply[:0])
	returned = true
	if wrote {
		f.wrote.Store(true)
	}
	f.reply = reply
}

// arguments returns the arguments of a Redis command, which are on the stack.
// If they are invalid, problem is the error.
func (f frame) arguments() (args [][]byte, problem *lua.LTable) {
	top := f.L.GetTop()
	if top == 0 {
		return nil, f.errorTable("Please specify at least one argument for this redis lib call")
	}
	f.packed, f.ends = f.packed[:0], f.ends[:0]
	for i := 1; i <= top; i++ {
		switch v := f.L.Get(i).(type) {
		case lua.LString:
			f.packed = append(f.packed, v...)
		case lua.LNumber:
			f.packed = appendArgument(f.packed, float64(v))
		default:
			return nil, f.errorTable("Lua redis lib command arguments must be strings or integers")
		}
		f.ends = append(f.ends, len(f.packed))
	}
	f.argv = f.argv[:0]
	begin := 0
	for _, end := range f.ends {
		f.argv = append(f.argv, f.packed[begin:end:end])
		begin = end
	}
	return f.argv, nil
}

// appendArgument formats a number as an argument of a Redis command. The format
// is C's "%.17g".
func appendArgument(dst []byte, n float64) []byte {
	if whole := int64(n); float64(whole) == n && n < 1e17 && n > -1e17 && (whole != 0 || !math.Signbit(n)) {
		return strconv.AppendInt(dst, whole, 10)
	}
	return appendG(dst, n, 17)
}

func redisErrorReply(f frame) int {
	text, ok := f.L.Get(1).(lua.LString)
	if f.L.GetTop() != 1 || !ok {
		return f.push(f.errorTable("wrong number or type of arguments"))
	}
	message := strings.TrimPrefix(string(text), "-")
	if !strings.Contains(message, " ") {
		message = "ERR " + message
	}
	return f.push(f.field("err", lua.LString(message)))
}

func redisStatusReply(f frame) int {
	text, ok := f.L.Get(1).(lua.LString)
	if f.L.GetTop() != 1 || !ok {
		return f.push(f.errorTable("wrong number or type of arguments"))
	}
	return f.push(f.field("ok", text))
}

// errorTable returns an error in the form that the redis.* functions use: a
// table with an "err" field.
func (f frame) errorTable(message string) *lua.LTable {
	return f.field("err", lua.LString("ERR "+message))
}

// refuse raises an error in the form that errorTable returns.
func (f frame) refuse(message string) { f.raise(f.errorTable(message)) }

func redisHash(f frame) int {
	if f.L.GetTop() != 1 {
		f.refuse("wrong number of arguments")
	}
	text := ""
	if v := f.L.Get(1); lua.LVCanConvToString(v) {
		text = f.text(v)
	}
	return f.push(lua.LString(hashOf(text)))
}

func redisLog(f frame) int {
	top := f.L.GetTop()
	if top < 2 {
		f.refuse("redis.log() requires two arguments or more.")
	}
	level, ok := f.L.Get(1).(lua.LNumber)
	if !ok {
		f.refuse("First argument must be a number (log level).")
	}
	if level < lua.LNumber(LogDebug) || level > lua.LNumber(LogWarning) {
		f.refuse("Invalid debug level.")
	}
	var words []string
	for i := 2; i <= top; i++ {
		if v := f.L.Get(i); lua.LVCanConvToString(v) {
			words = append(words, f.text(v))
		}
	}
	f.job.Host.Log(LogLevel(level), strings.Join(words, " "))
	return 0
}

func redisSetResp(f frame) int {
	if f.L.GetTop() != 1 {
		f.refuse("redis.setresp() requires one argument.")
	}
	n := f.L.Get(1)
	if n != lua.LNumber(2) && n != lua.LNumber(3) {
		f.refuse("RESP version must be 2 or 3.")
	}
	f.proto = int(n.(lua.LNumber))
	return 0
}

func redisReplicateCommands(f frame) int { return f.push(lua.LTrue) }

func redisSetRepl(f frame) int {
	if f.L.GetTop() != 1 {
		f.refuse("redis.set_repl() requires two arguments.")
	}
	if n := f.num(1); n < 0 || n > 3 {
		f.refuse("Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	return 0
}

func redisAllowed(f frame) int {
	args, problem := f.arguments()
	if problem != nil {
		f.raise(problem)
	}
	allowed, known := f.job.Host.Allowed(args)
	if !known {
		f.refuse("Invalid command passed to redis.acl_check_cmd()")
	}
	return f.push(lua.LBool(allowed))
}
