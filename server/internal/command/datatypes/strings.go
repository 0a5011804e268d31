package datatypes

import (
	"slices"
	"strconv"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// stringCommands returns the string commands.
func stringCommands() []handler.Command {
	return []handler.Command{
		{Name: "get", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO ACCESS", Run: get},
		{Name: "set", Arity: -3, Flags: write | denyOOM, First: 1, KeySpec: "RW ACCESS UPDATE VARIABLE_FLAGS", Run: set},
		{Name: "setnx", Arity: 3, Flags: write | denyOOM | fast, First: 1, KeySpec: "OW INSERT", Run: setNX},
		{Name: "setex", Arity: 4, Flags: write | denyOOM, First: 1, KeySpec: "OW UPDATE", Run: setEX},
		{Name: "psetex", Arity: 4, Flags: write | denyOOM, First: 1, KeySpec: "OW UPDATE", Run: pSetEX},
		{Name: "getset", Arity: 3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW ACCESS UPDATE", Run: getSet},
		{Name: "getdel", Arity: 2, Flags: write | fast, First: 1, KeySpec: "RW ACCESS DELETE", Run: getDel},
		{Name: "getex", Arity: -2, Flags: write | fast, First: 1, KeySpec: "RW ACCESS UPDATE", Run: getEX},
		{Name: "mget", Arity: -2, Flags: readOnly | fast, First: 1, Last: -1, KeySpec: "RO ACCESS", Run: mGet},
		{Name: "mset", Arity: -3, Flags: write | denyOOM, First: 1, Last: -1, Step: 2, KeySpec: "OW UPDATE", Run: mSet},
		{Name: "msetnx", Arity: -3, Flags: write | denyOOM, First: 1, Last: -1, Step: 2, KeySpec: "OW INSERT", Run: mSetNX},
		{Name: "strlen", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO", Run: strLen},
		{Name: "incr", Arity: 2, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW ACCESS UPDATE",
			Run: func(c *handler.Call) { increment(c, 1) }},
		{Name: "decr", Arity: 2, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW ACCESS UPDATE",
			Run: func(c *handler.Call) { increment(c, -1) }},
		{Name: "incrby", Arity: 3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW ACCESS UPDATE", Run: incrBy},
		{Name: "decrby", Arity: 3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW ACCESS UPDATE", Run: decrBy},
		{Name: "incrbyfloat", Arity: 3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW ACCESS UPDATE", Run: incrByFloat},
		{Name: "append", Arity: 3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW INSERT", Run: appendTo},
		{Name: "getrange", Arity: 4, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: getRange},
		{Name: "substr", Arity: 4, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: getRange},
		{Name: "setrange", Arity: 4, Flags: write | denyOOM, First: 1, KeySpec: "RW UPDATE", Run: setRange},
		{Name: "lcs", Arity: -3, Flags: readOnly, First: 1, Last: 2, KeySpec: "RO ACCESS", Run: lcs},
	}
}

func get(c *handler.Call) { replyString(c, c.Args[1]) }

// replyString replies with the String stored at key, or with null. If the key
// has another type, it replies with an error and returns false.
func replyString(c *handler.Call, key []byte) bool {
	value, found, ok := c.String(key)
	switch {
	case !ok:
		return false
	case found:
		c.Bulk(value)
	default:
		c.Null()
	}
	return true
}

// putString sets a key to a String. If expireAtMillis is 0, the key does not expire.
func putString(c *handler.Call, key, value []byte, expireAtMillis int64) {
	c.TableOf(key).Set(key, store.Entry{Type: store.String, Value: value, ExpireAtMillis: expireAtMillis})
}

func set(c *handler.Call) {
	if len(c.Args) == 3 { // no options, as in most cases
		putString(c, c.Args[1], c.Args[2], 0)
		c.OK()
		return
	}
	options, ok := parseStringOptions(c, 3, true)
	if !ok {
		return
	}
	expireAt, ok := expiryOption(c, options)
	if !ok {
		return
	}
	key := c.Args[1]
	table := c.TableOf(key)
	old, found := table.Get(key)
	if options.get {
		switch {
		case found && old.Type != store.String:
			c.WrongType()
			return
		case found:
			c.Bulk(old.Value)
		default:
			c.Null()
		}
	}
	if options.ifAbsent && found || options.ifPresent && !found {
		if !options.get {
			c.Null()
		}
		return
	}
	if options.keepTTL {
		expireAt = old.ExpireAtMillis
	}
	putString(c, key, c.Args[2], expireAt)
	switch {
	case options.expireArg != 0:
		effectOfSet(c, key, c.Args[2], expireAt)
	case options.get:
		effectWithoutGet(c)
	}
	if !options.get {
		c.OK()
	}
}

func setNX(c *handler.Call) {
	if _, found := c.TableOf(c.Args[1]).Get(c.Args[1]); found {
		c.Int(0)
		return
	}
	putString(c, c.Args[1], c.Args[2], 0)
	c.Int(1)
}

func setEX(c *handler.Call)  { setWithExpiry(c, 1000) }
func pSetEX(c *handler.Call) { setWithExpiry(c, 1) }

func setWithExpiry(c *handler.Call, unitMillis int64) {
	expireAt, ok := expiryOption(c, stringOptions{unitMillis: unitMillis, expireArg: 2})
	if !ok {
		return
	}
	putString(c, c.Args[1], c.Args[3], expireAt)
	effectOfSet(c, c.Args[1], c.Args[3], expireAt)
	c.OK()
}

func getSet(c *handler.Call) {
	if replyString(c, c.Args[1]) {
		putString(c, c.Args[1], c.Args[2], 0)
		c.Effect("SET", c.Args[1:]...)
	}
}

func getDel(c *handler.Call) {
	if replyString(c, c.Args[1]) && c.TableOf(c.Args[1]).Delete(c.Args[1]) {
		c.Effect("DEL", c.Args[1])
	}
}

func getEX(c *handler.Call) {
	options, ok := parseStringOptions(c, 2, false)
	if !ok {
		return
	}
	key := c.Args[1]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	if !found {
		c.Null()
		return
	}
	expireAt, ok := expiryOption(c, options)
	if !ok {
		return
	}
	c.Bulk(value)
	switch {
	case expireAt != 0:
		c.SetExpiry(key, expireAt)
	case options.persist:
		c.Persist(key)
	}
}

func mGet(c *handler.Call) {
	c.Array(len(c.Args) - 1)
	for _, key := range c.Args[1:] {
		if e, found := c.Lookup(key); found && e.Type == store.String {
			c.Bulk(e.Value)
		} else {
			c.Null()
		}
	}
}

// checkPairs checks that the arguments are key-value pairs. If not, it replies
// with an error and returns false.
func checkPairs(c *handler.Call) bool {
	if len(c.Args)%2 == 0 {
		c.WrongCount()
		return false
	}
	return true
}

func mSet(c *handler.Call) {
	if !checkPairs(c) {
		return
	}
	for i := 1; i < len(c.Args); i += 2 {
		putString(c, c.Args[i], c.Args[i+1], 0)
	}
	c.OK()
}

func mSetNX(c *handler.Call) {
	if !checkPairs(c) {
		return
	}
	for i := 1; i < len(c.Args); i += 2 {
		if _, found := c.TableOf(c.Args[i]).Peek(c.Args[i]); found {
			c.Int(0)
			return
		}
	}
	for i := 1; i < len(c.Args); i += 2 {
		putString(c, c.Args[i], c.Args[i+1], 0)
	}
	c.Int(1)
}

func strLen(c *handler.Call) {
	if value, _, ok := c.String(c.Args[1]); ok {
		c.Int(int64(len(value)))
	}
}

// stringOptions holds the options of SET or GETEX.
type stringOptions struct {
	ifAbsent, ifPresent, get, keepTTL, persist bool

	expireArg  int   // position of the number after EX, PX, EXAT or PXAT; 0 if there is no such option
	unitMillis int64 // unit of that number in milliseconds
	absolute   bool  // the number is a Unix time
}

// parseStringOptions parses the options of SET or GETEX, which begin at the argument
// `from`. If ok is false, parseStringOptions has replied with an error.
func parseStringOptions(c *handler.Call, from int, isSet bool) (o stringOptions, ok bool) {
	for at := from; at < len(c.Args); at++ {
		word := c.Args[at]
		switch {
		case isSet && handler.IsWord(word, "nx") && !o.ifPresent:
			o.ifAbsent = true
		case isSet && handler.IsWord(word, "xx") && !o.ifAbsent:
			o.ifPresent = true
		case isSet && handler.IsWord(word, "get"):
			o.get = true
		case isSet && handler.IsWord(word, "keepttl") && o.expireArg == 0:
			o.keepTTL = true
		case !isSet && handler.IsWord(word, "persist") && o.expireArg == 0:
			o.persist = true
		default:
			unitMillis, absolute := expiryUnit(word)
			again := o.expireArg != 0 && (unitMillis != o.unitMillis || absolute != o.absolute)
			if unitMillis == 0 || again || o.keepTTL || o.persist || at+1 == len(c.Args) {
				c.Error(handler.ErrSyntax)
				return o, false
			}
			at++
			o.expireArg = at
			o.unitMillis = unitMillis
			o.absolute = absolute
		}
	}
	return o, true
}

// expiryUnit returns the unit of the number that follows EX, PX, EXAT or PXAT,
// and whether that number is a Unix timestamp. For any other word, the unit is
// 0.
func expiryUnit(word []byte) (unitMillis int64, absolute bool) {
	switch {
	case handler.IsWord(word, "ex"):
		return 1000, false
	case handler.IsWord(word, "px"):
		return 1, false
	case handler.IsWord(word, "exat"):
		return 1000, true
	case handler.IsWord(word, "pxat"):
		return 1, true
	}
	return 0, false
}

// expiryOption returns the requested expiry as a Unix time in milliseconds. If
// there is none, it returns 0. If ok is false, expiryOption has replied with an
// error.
func expiryOption(c *handler.Call, o stringOptions) (atMillis int64, ok bool) {
	if o.expireArg == 0 {
		return 0, true
	}
	n, ok := c.IntArg(o.expireArg)
	if !ok {
		return 0, false
	}
	atMillis, ok = handler.ExpiryMillis(n, o.unitMillis, c.NowMillis, !o.absolute)
	if !ok || n <= 0 {
		c.Errorf("ERR invalid expire time in '%s' command", c.Host.CommandName())
		return 0, false
	}
	return atMillis, true
}

const errTooLong = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"

func appendTo(c *handler.Call) {
	key, suffix := c.Args[1], c.Args[2]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	length := len(value)
	if length+len(suffix) > c.Host.LongestValue() {
		c.Error(errTooLong)
		return
	}
	if found {
		copy(c.TableOf(key).Resize(key, length+len(suffix), store.Changed)[length:], suffix)
	} else {
		putString(c, key, suffix, 0)
	}
	c.Int(int64(length + len(suffix)))
}

func getRange(c *handler.Call) {
	start, end, ok := c.IntArgs(2)
	if !ok {
		return
	}
	value, _, ok := c.String(c.Args[1])
	if !ok {
		return
	}
	c.Bulk(substring(value, start, end))
}

// substring returns the bytes from position start to position end, inclusive.
// Negative positions count from the end.
func substring(value []byte, start, end int64) []byte {
	if start < 0 && end < 0 && start > end {
		return nil
	}
	first, last := textRange(start, end, int64(len(value)))
	if first > last {
		return nil
	}
	return value[first : last+1]
}

func setRange(c *handler.Call) {
	offset, ok := c.IntBetween(2, 0, handler.NoLimit, "ERR offset is out of range")
	if !ok {
		return
	}
	key, part := c.Args[1], c.Args[3]
	value, _, ok := c.String(key)
	if !ok {
		return
	}
	if len(part) == 0 {
		c.Int(int64(len(value)))
		return
	}
	if offset > store.MaxValueBytes || int(offset)+len(part) > c.Host.LongestValue() {
		c.Error(errTooLong)
		return
	}
	length := max(len(value), int(offset)+len(part))
	copy(c.TableOf(key).Resize(key, length, store.Changed)[offset:], part)
	c.Int(int64(length))
}

// effectOfSet records that the running command has set a key to a String with
// an expiry.
func effectOfSet(c *handler.Call, key, value []byte, atMillis int64) {
	if c.Host.Recording() {
		c.Effect("SET", key, value, []byte("PXAT"), strconv.AppendInt(c.Scratch[:0], atMillis, 10))
	}
}

// effectWithoutGet records the running SET, but without the option GET.
func effectWithoutGet(c *handler.Call) {
	if c.Host.Recording() {
		options := slices.DeleteFunc(slices.Clone(c.Args[3:]), func(word []byte) bool { return handler.IsWord(word, "get") })
		c.Effect("SET", slices.Concat(c.Args[1:3], options)...)
	}
}

// MaxEmbedded is the maximum length of an embstr-encoded string in Redis.
const MaxEmbedded = 44
