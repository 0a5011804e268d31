package profile

import (
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// This file reduces a logged command to its pattern and its sizes. The only texts that it
// keeps are those of the tables below, so nothing of the user's can reach a workload.

// grammars holds the arguments of the commands that can be fitted, by their roles:
//
//	key, keys, pairs   one key; all further ones; keys with values. numkeys is their number
//	value, text        bytes that the key stores as an element or as a whole; other bytes
//	element, removed   a field or member; one that the command removes
//	name               a field that must not be one of the preload's
//	size, start, end   numbers that decide how much is read or kept
//	offset, index      a position in a string; in a list
//	score, step        a score; an increment
//	min, max, below    the bounds of a range of scores; a bound of a range that is removed
//	first, last        the bounds of a range of stream ids or members
//	seconds, millis    a time to live
//	=TEXT              anything, which becomes TEXT
//	options            any number of options
//	each               the roles after it repeat to the end; with "every", they are written out
var grammars = byName(map[string]string{
	"GET GETDEL STRLEN INCR DECR TYPE TTL PTTL EXPIRETIME PEXPIRETIME PERSIST DUMP": "key",
	"HGETALL HKEYS HVALS HLEN LLEN SCARD SMEMBERS ZCARD XLEN":                       "key",
	"MGET EXISTS TOUCH DEL UNLINK PFCOUNT SINTER SUNION SDIFF":                      "keys",
	"SINTERCARD ZINTERCARD ZINTER ZUNION ZDIFF LMPOP ZMPOP":                         "numkeys keys options",

	"EXPIRE":    "key seconds options",
	"PEXPIRE":   "key millis options",
	"EXPIREAT":  "key =" + distantSeconds + " options",
	"PEXPIREAT": "key =" + distantSeconds + "000 options",

	"SET SETNX GETSET":          "key value options",
	"SETEX":                     "key seconds value",
	"PSETEX":                    "key millis value",
	"MSET MSETNX":               "pairs",
	"GETEX XTRIM":               "key options",
	"INCRBY DECRBY INCRBYFLOAT": "key step",
	"APPEND PUBLISH SPUBLISH":   "key text",
	"SETRANGE":                  "key offset text",
	"GETBIT SETBIT":             "key offset =1",
	"BITPOS":                    "key =1 start end options",
	"PFADD":                     "key each text",

	"GETRANGE SUBSTR BITCOUNT LRANGE LTRIM ZRANGE ZREVRANGE ZREMRANGEBYRANK": "key start end options",
	"LPOP RPOP SPOP SRANDMEMBER HRANDFIELD ZRANDMEMBER ZPOPMIN ZPOPMAX":      "key size options",
	"HGET HEXISTS HSTRLEN SISMEMBER ZSCORE ZRANK ZREVRANK":                   "key element options",

	"HMGET SADD SMISMEMBER ZMSCORE GEOPOS GEOHASH": "key each element",
	"HDEL SREM ZREM":       "key each removed",
	"HSCAN SSCAN ZSCAN":    "key =0 options",
	"HSET HMSET HSETNX":    "key each element value",
	"HINCRBY HINCRBYFLOAT": "key name step",
	"HEXPIRE":              "key seconds options =1 name",
	"HPEXPIRE":             "key millis options =1 name",
	"HTTL HPTTL HPERSIST":  "key options =1 name",

	"LPUSH RPUSH LPUSHX RPUSHX": "key each value",
	"LINDEX LSET":               "key index value",
	"LREM":                      "key size text",
	"LPOS":                      "key text options",
	"LMOVE RPOPLPUSH":           "key key options",
	"SMOVE":                     "key key element",

	"ZADD":                                "key options each score element",
	"ZINCRBY":                             "key step element",
	"ZRANGEBYSCORE ZCOUNT ZRANGE|BYSCORE": "key min max options",
	"ZREVRANGEBYSCORE ZRANGE|BYSCORE|REV": "key max min options",
	"ZREMRANGEBYSCORE":                    "key below below",
	"ZRANGEBYLEX ZLEXCOUNT ZRANGE|BYLEX XRANGE": "key first last options",
	"ZREVRANGEBYLEX ZRANGE|BYLEX|REV XREVRANGE": "key last first options",
	"GEOADD":  "key options each ={number:0-80} ={number:0-80} element",
	"GEODIST": "key element element options",

	"XADD": "key options =* every name text",
})

// options holds the roles of the arguments that follow each option.
var options = byName(map[string]string{
	"NX XX GT LT CH INCR GET KEEPTTL PERSIST BYTE BIT LEFT RIGHT MIN MAX M KM FT MI": "",
	"WITHSCORES WITHSCORE WITHVALUES NOVALUES BYSCORE BYLEX REV NOMKSTREAM FIELDS":   "",

	"EX":         "seconds",
	"PX":         "millis",
	"EXAT":       "=" + distantSeconds,
	"PXAT":       "=" + distantSeconds + "000",
	"COUNT RANK": "size",
	"LIMIT":      "size size",
	"MAXLEN":     "~ size",
	"MINID":      "~ =0",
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

func (c *call) is(verbs ...string) bool { return slices.Contains(verbs, c.verb) }
