package profile

import (
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/keyspec"
)

// This file reduces a logged command to its pattern and its sizes. The only texts that it
// keeps are those of keyspec and of its options, so nothing of the user's can reach a workload.

// grammars holds the roles of keyspec.Command.Syntax. With some options, ZRANGE has those of an older command.
var grammars = func() map[string][]string {
	all := map[string][]string{}
	for c := range keyspec.All() {
		if c.Syntax != "" {
			all[c.Name] = strings.Fields(c.Syntax)
		}
	}
	for _, by := range []string{"BYSCORE", "BYLEX"} {
		all["ZRANGE|"+by] = all["ZRANGE"+by]
		all["ZRANGE|"+by+"|REV"] = all["ZREVRANGE"+by]
	}
	return all
}()

// options holds the roles of the arguments that follow each option.
var options = byName(map[string]string{
	"NX XX GT LT CH INCR GET KEEPTTL PERSIST BYTE BIT LEFT RIGHT MIN MAX M KM FT MI": "",
	"WITHSCORES WITHSCORE WITHVALUES NOVALUES BYSCORE BYLEX REV NOMKSTREAM FIELDS":   "",

	"EX":         "seconds",
	"PX":         "millis",
	"EXAT":       "unix",
	"PXAT":       "unixms",
	"COUNT RANK": "size",
	"LIMIT":      "size size",
	"MAXLEN":     "~ size",
	"MINID":      "~ =0",

	// Those of INCREX.
	"BYINT BYFLOAT": "step",
	"LBOUND UBOUND": "size",
	"SATURATE ENX":  "",
})

// distantSeconds stands for a moment of expiry, which would have passed when the workload runs.
const distantSeconds = "4102444800"

func byName(table map[string]string) map[string][]string {
	all := map[string][]string{}
	for names, roles := range table {
		for name := range strings.FieldsSeq(names) {
			all[name] = strings.Fields(roles)
		}
	}
	return all
}

// call is a logged command without its texts.
type call struct {
	verb    string
	args    []argument
	repeats int // number of keys, or of repetitions of the arguments after the role "each"
}

// argument is a role, or a constant after "=".
type argument struct {
	role   string
	number int64 // its value if that is a size, a position or a time; otherwise its (mean) length
	class  int   // only numbers of one class are averaged
}

// maxArguments keeps a command within workloads.MaxForm.
const maxArguments = 60

// parseCall reads the arguments of a command that has a number of keys. It reports whether
// the grammar covers them.
func parseCall(verb string, args [][]byte, keys int) (call, bool) {
	p := callParser{call: call{verb: verb, repeats: 1}, rest: args, keys: keys}
	if verb == "ZRANGE" && len(args) > 3 {
		for _, option := range []string{"BYSCORE", "BYLEX", "REV"} {
			given := slices.ContainsFunc(args[3:], func(arg []byte) bool { return strings.EqualFold(string(arg), option) })
			if given && grammars[verb+"|"+option] != nil {
				verb += "|" + option
			}
		}
	}
	p.read(grammars[verb])
	p.bad = p.bad || (p.has("seconds") && p.has("millis")) // an operation has one time to live
	return p.call, keys > 0 && !p.bad && len(p.rest) == 0 && len(p.args) <= maxArguments
}

type callParser struct {
	call
	rest [][]byte
	keys int
	bad  bool
}

// read takes arguments for the roles, while there are any: the server has checked the arity.
func (p *callParser) read(roles []string) {
	for i, role := range roles {
		if len(p.rest) == 0 {
			return
		}
		switch role {
		case "options":
			p.readOptions()
		case "each":
			p.readGroup(roles[i+1:])
			return
		case "every":
			for len(p.rest) > 0 {
				p.read(roles[i+1:])
			}
		case "keys", "pairs":
			p.repeats = p.keys
			p.args = append(p.args, argument{role: role})
			if p.rest = p.rest[min(p.keys, len(p.rest)):]; role == "pairs" {
				p.rest = nil
			}
		case "~":
			if word := string(p.rest[0]); word == "~" || word == "=" {
				p.take("=" + word)
			}
		default:
			p.take(role)
		}
	}
}

func (p *callParser) readOptions() {
	for len(p.rest) > 0 {
		name := strings.ToUpper(string(p.rest[0]))
		roles, known := options[name]
		if !known {
			return
		}
		p.take("=" + name)
		p.read(roles)
	}
}

func (p *callParser) readGroup(roles []string) {
	if len(p.rest)%len(roles) != 0 {
		return
	}
	p.repeats = len(p.rest) / len(roles)
	p.args = append(p.args, argument{role: "each", class: min(p.repeats, 2)})
	for i, role := range roles {
		bytes := p.repeats / 2
		for at := i; at < len(p.rest); at += len(roles) {
			bytes += len(p.rest[at])
		}
		p.args = append(p.args, argument{role: role, number: int64(bytes / p.repeats)})
	}
	p.rest = nil
}

// take reads one argument.
func (p *callParser) take(role string) {
	text := p.rest[0]
	p.rest = p.rest[1:]
	a := argument{role: role, number: int64(len(text))}
	switch role {
	case "min", "max", "first", "last":
		if word := strings.ToLower(string(text)); slices.Contains([]string{"-inf", "+inf", "inf", "-", "+"}, word) {
			a.role = "=" + word
		}
	case "unix":
		a.role = "=" + distantSeconds
	case "unixms":
		a.role = "=" + distantSeconds + "000"
	case "offset", "seconds", "millis":
		a.number = p.integer(text)
	case "size":
		a.number = p.integer(text)
		a.class = octave(a.number)
	case "start":
		a.number = p.integer(text)
		a.class = max(-1, min(octave(a.number), 1))
	case "end": // ranges of similar length are alike, wherever they start
		a.number = p.integer(text)
		a.class = octave(a.number)
		if start := p.args[len(p.args)-1].number; a.number >= 0 {
			a.class = octave(max(0, a.number-start))
		}
	}
	p.args = append(p.args, a)
}

func (p *callParser) integer(text []byte) int64 {
	const most = 1 << 40 // beyond any size, and far from an overflow of sums
	n, err := strconv.ParseInt(string(text), 10, 64)
	p.bad = p.bad || err != nil
	return max(-most, min(n, most))
}

// octave returns the number of bits of n, with its sign.
func octave(n int64) int {
	if n < 0 {
		return -octave(-n)
	}
	return bits.Len64(uint64(n))
}

// pattern returns a text that only calls with the same roles and classes have.
func (c *call) pattern() string {
	text := []byte(c.verb)
	for _, a := range c.args {
		text = strconv.AppendInt(append(append(text, ' '), a.role...), int64(a.class), 10)
	}
	return string(text)
}

func (c *call) has(roles ...string) bool {
	return slices.ContainsFunc(c.args, func(a argument) bool { return slices.Contains(roles, a.role) })
}

func (c *call) command() *keyspec.Command { return keyspec.Of(c.verb) }

func (c *call) is(verbs ...string) bool { return slices.Contains(verbs, c.verb) }
