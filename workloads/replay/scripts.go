package replay

import (
	"bytes"
	"slices"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/scriptkeys"
	"slotbench/internal/redis/scriptsource"
	"slotbench/internal/redis/slot"
)

// maxScripts is the number of scripts of a trace that are remembered.
const maxScripts = 4096

// FunctionID begins the ID of a function, and is followed by its name. The ID of a script is its SHA-1.
const FunctionID = "function "

// Script is what the logs show of a script or a function.
type Script struct {
	Text    string // "" if it is unknown
	Called  bool   // by its ID
	Shown   bool   // MONITOR shows commands that it calls
	Strays  bool   // it uses keys that it is not given in KEYS
	Expires bool   // it sets a time of expiry that it did not get from the server's clock

	logged bool          // a line so far has its text, or shows it running
	form   *request.Form // nil until stays is set
	stays  bool          // its text proves that it changes only its KEYS
}

// scripts holds scripts by their IDs.
type scripts map[string]*Script

// AddScript adds the text of a script, or the source of a function library.
func (o *Options) AddScript(text string) {
	if scriptsource.IsLibrary(text) {
		o.Libraries = append(o.Libraries, text)
	} else {
		o.Scripts = append(o.Scripts, text)
	}
}

// newScripts returns the scripts that are known before the first line.
func newScripts(o *Options) scripts {
	all := scripts{}
	if o.Survey != nil {
		for id, s := range o.Survey.Scripts {
			all[id] = new(*s)
			all[id].logged = false
		}
	}
	for _, file := range o.Scripts {
		for id, text := range scriptsource.Scripts(file) {
			all.get(id).Text = text
		}
	}
	return all
}

func (all scripts) get(id string) *Script {
	s := all[id]
	if s == nil {
		s = &Script{}
		if len(all) < maxScripts {
			all[id] = s
		}
	}
	return s
}

// withText returns the script whose text a line has.
func (all scripts) withText(text []byte) *Script {
	s := all.get(scriptsource.SHA1(text))
	if s.Text == "" {
		s.Text = string(text)
	}
	s.logged = true
	return s
}

// learn notes the script of a SCRIPT LOAD.
func (all scripts) learn(l *line) {
	if l.name == "SCRIPT" && len(l.args) == 3 && l.has(1, "LOAD") {
		all.withText(l.args[2])
	}
}

// of returns the script that a line runs, and its ID unless the line has its text.
func (all scripts) of(l *line) (s *Script, id string) {
	switch l.name {
	case "EVAL", "EVAL_RO":
		return all.withText(l.args[1]), ""
	case "FCALL", "FCALL_RO":
		id = FunctionID + string(l.args[1])
	default:
		id = strings.ToLower(string(l.args[1]))
	}
	return all.get(id), id
}

// observe adds what one run of the script shows. It calls stray for each key beyond KEYS.
func (s *Script) observe(l *line, calls []line, stray func(call *line, k keyspec.Key)) {
	readClock := false
	for i := range calls {
		call := &calls[i]
		s.Shown = true
		s.logged = true
		readClock = readClock || call.name == "TIME"
		if call.expiry().absolute && !readClock {
			s.Expires = true
		}
		for _, k := range call.keys {
			if !slices.ContainsFunc(l.keys, func(given keyspec.Key) bool { return bytes.Equal(l.args[given.Arg], call.args[k.Arg]) }) {
				s.Strays = true
				stray(call, k)
			}
		}
	}
}

// playScript runs a script if that has the recorded effect, and otherwise sends its calls.
func (p *player) playScript(l *line, calls []line) {
	s, id := p.scripts.of(l)
	s.observe(l, calls, func(*line, keyspec.Key) {})
	if s.form == nil && s.Text != "" {
		extends, err := scriptkeys.Check(s.Text)
		s.stays = err == nil && !extends // the removal would not find a longer key
		s.form = &request.Form{Answers: 1, Script: s.Text}
	}
	missing := id != "" && !p.Loaded[id] && p.trace.mode != removing // a removal covers both ways
	unsafe := l.writes && !s.stays && (p.Confined || (p.Prefix != "" && len(l.keys) == 0))
	astray := s.Strays && p.renames(l)
	switch {
	case len(calls) == 0 && s.Shown && (!s.logged || missing || astray):
		p.skip(l, skipIdleScript)
	case len(calls) == 0 && unsafe:
		p.skip(l, skipUnconfined)
	case len(calls) > 0 && missing:
		p.sendCalls(calls, ScriptUnknown)
	case len(calls) > 0 && (unsafe || astray):
		p.sendCalls(calls, ScriptUnconfined)
	case len(calls) > 0 && s.Expires:
		p.sendCalls(calls, ScriptExpires)
	case len(calls) > 0 && p.leavesSlot(l, calls):
		p.request.crosses = true
		p.sendCalls(calls, ScriptCrossSlot)
	case p.trace.mode == removing:
		p.send(l, nil)
		p.sendCalls(calls, ScriptUnknown)
	case l.name == "EVALSHA" && p.Clients > 0:
		p.send(l, s.form) // a replica that takes over lacks the script
	default:
		p.send(l, nil)
	}
}

// leavesSlot reports whether a cluster could refuse a script for the slots of its keys.
func (p *player) leavesSlot(l *line, calls []line) bool {
	if !p.trace.cluster {
		return false
	}
	if p.rename(l) {
		return true
	}
	own := slot.Of(p.words[l.firstKey()])
	for i := range calls {
		if p.rename(&calls[i]) || !p.within(&calls[i], own) {
			return true
		}
	}
	return false
}

// sendCalls sends the commands that a script has called, as one transaction.
func (p *player) sendCalls(calls []line, why Alteration) {
	p.alter(why, 1)
	p.begin()
	for i := range calls {
		if why := p.refusal(&calls[i]); why != "" {
			p.skip(&calls[i], why)
		} else if calls[i].role != roleScript {
			p.send(&calls[i], nil)
		}
	}
}
