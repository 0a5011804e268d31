package script

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// chunkName is the name of a script in error messages.
const chunkName = "user_script"

// Flags holds the flags in a script's first line, such as "#!lua
// flags=no-writes". This line is called the shebang line.
type Flags uint8

// The flags have the same names in a shebang line, in lower case and with
// hyphens.
const (
	NoWrites Flags = 1 << iota
	AllowOOM
	AllowStale
	NoCluster
	AllowCrossSlot
	// Compatible means that a script has no shebang line. The script may then
	// do what scripts could do before Redis had flags.
	Compatible
)

var flagNames = map[string]Flags{
	"no-writes": NoWrites, "allow-oom": AllowOOM, "allow-stale": AllowStale,
	"no-cluster": NoCluster, "allow-cross-slot-keys": AllowCrossSlot,
}

// Script is a compiled script.
type Script struct {
	Hash  string // SHA1 of the source, in hexadecimal
	Flags Flags
	// The Host sets Roams if the script uses keys that it has not declared, and
	// Wide if the script runs commands that use all keys.
	Roams, Wide atomic.Bool

	text  string
	kept  bool // SCRIPT LOAD has loaded the script, so it stays in the cache; guarded by cache.mu
	proto *lua.FunctionProto
}

// Text returns the script's source.
func (s *Script) Text() string { return s.text }

// compile compiles a script. If it fails, the error message is the reply to the
// client.
func compile(text string) (*Script, error) {
	s := &Script{Hash: hashOf(text), Flags: Compatible, text: text}
	body := text
	if strings.HasPrefix(text, "#!") {
		line, _, _ := strings.Cut(text, "\n")
		if line == text {
			return nil, errors.New("ERR Invalid script shebang")
		}
		var err error
		if s.Flags, err = shebang(line); err != nil {
			return nil, err
		}
		body = text[len(line):] // keep the newline, so that error messages have the right line numbers
	}
	var err error
	if s.proto, err = compileChunk(body, chunkName); err != nil {
		return nil, fmt.Errorf("ERR Error compiling script (new function): %w", err)
	}
	return s, nil
}

// FlagsOf returns the flags of a script without compiling it. If the script has
// no valid shebang line, it returns Compatible.
func FlagsOf(text []byte) Flags {
	if !bytes.HasPrefix(text, []byte("#!")) {
		return Compatible
	}
	line, _, whole := bytes.Cut(text, []byte("\n"))
	flags, err := shebang(string(line))
	if !whole || err != nil {
		return Compatible
	}
	return flags
}

// shebang parses a script's first line, such as "#!lua flags=no-writes".
func shebang(line string) (Flags, error) {
	words := strings.Fields(line)
	if words[0] != "#!lua" {
		return 0, fmt.Errorf("ERR Unexpected engine in script shebang: %s", words[0])
	}
	var flags Flags
	for _, word := range words[1:] {
		list, ok := strings.CutPrefix(word, "flags=")
		if !ok {
			return 0, fmt.Errorf("ERR Unknown lua shebang option: %s", word)
		}
		for name := range strings.SplitSeq(list, ",") {
			flag, known := flagNames[name]
			switch {
			case known:
				flags |= flag
			case name != "":
				return 0, fmt.Errorf("ERR Unexpected flag in script shebang: %s", name)
			}
		}
	}
	return flags, nil
}

// compileChunk compiles Lua source, for scripts and for loadstring. Error
// messages refer to the source by the given name.
func compileChunk(source, name string) (proto *lua.FunctionProto, err error) {
	if len(source) > MaxScriptBytes {
		return nil, fmt.Errorf("%s: script is longer than %d bytes", name, MaxScriptBytes)
	}
	defer func() { // the parser and the compiler panic for some invalid scripts
		if fault := recover(); fault != nil {
			proto, err = nil, fmt.Errorf("%s: %v", name, fault)
		}
	}()
	chunk, err := parse.Parse(strings.NewReader(source), name)
	if err != nil {
		return nil, syntaxError(err, name)
	}
	arg, err := rewrite(chunk, name)
	if err != nil {
		return nil, err
	}
	if proto, err = lua.Compile(chunk, name); err != nil {
		return nil, syntaxError(err, name)
	}
	if !arg {
		proto.IsVarArg &^= lua.VarArgNeedsArg // do not create Lua's "arg" table for each call, since the script does not use it
	}
	return proto, nil
}

// syntaxError returns a syntax error with Lua's wording, as far as possible.
func syntaxError(err error, name string) error {
	if parsed, ok := errors.AsType[*parse.Error](err); ok {
		if parsed.Pos.Line == parse.EOF {
			return fmt.Errorf("%s: %s near '<eof>'", name, parsed.Message)
		}
		return fmt.Errorf("%s:%d: %s near '%s'", name, parsed.Pos.Line, parsed.Message, parsed.Token)
	}
	if compiled, ok := errors.AsType[*lua.CompileError](err); ok {
		return fmt.Errorf("%s:%d: %s", name, compiled.Line, compiled.Message)
	}
	return fmt.Errorf("%s: %w", name, err)
}
