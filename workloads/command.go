package workloads

// command describes a Redis command: the arguments after its name, in the
// syntax described in form.go, and the types of keys that it works on.
type command struct {
	form    string
	on      Type // type of the families that the command works on; anyType: all
	counter bool // the values must be integers
	text    bool // the values must not be integers, because the command would turn them into non-numeric strings
	many    bool // the operation specifies the number of keys
	ttl     bool // the operation must have a ttl
	check   answerCheck
}

// anyType means that a command works on every family.
const anyType Type = ""

// commands holds the commands that an operation can name without giving their
// arguments.
var commands = map[string]command{
	"EXISTS":  {form: "{key}"},
	"TTL":     {form: "{key}"},
	"TYPE":    {form: "{key}"},
	"TOUCH":   {form: "{key}"},
	"DEL":     {form: "{key}"},
	"UNLINK":  {form: "{key}"},
	"EXPIRE":  {form: "{key} {seconds}", ttl: true},
	"PEXPIRE": {form: "{key} {millis}", ttl: true},
	"PERSIST": {form: "{key}"},

	"GET":      {form: "{key}", on: String, check: checkWhole},
	"GETRANGE": {form: "{key} {start} {end}", on: String},
	"STRLEN":   {form: "{key}", on: String},
	"MGET":     {form: "{keys}", on: String, many: true, check: checkByKey},
	"SET":      {form: "{key} {value} {px}", on: String},
	"SETEX":    {form: "{key} {seconds} {value}", on: String, ttl: true},
	"PSETEX":   {form: "{key} {millis} {value}", on: String, ttl: true},
	"SETNX":    {form: "{key} {value}", on: String},
	"SETRANGE": {form: "{key} {start} {value}", on: String, text: true},
	"GETSET":   {form: "{key} {value}", on: String, check: checkWhole},
	"APPEND":   {form: "{key} {value}", on: String, text: true},
	"MSET":     {form: "{pairs}", on: String, many: true},
	"INCR":     {form: "{key}", on: String, counter: true},
	"DECR":     {form: "{key}", on: String, counter: true},
	"INCRBY":   {form: "{key} {by}", on: String, counter: true},
	"DECRBY":   {form: "{key} {by}", on: String, counter: true},
	"GETDEL":   {form: "{key}", on: String, check: checkWhole},
	"GETEX":    {form: "{key} {px}", on: String, ttl: true, check: checkWhole},

	"HGET":    {form: "{key} {field}", on: Hash, check: checkWhole},
	"HMGET":   {form: "{key} [{field}]", on: Hash, check: checkEach},
	"HGETALL": {form: "{key}", on: Hash, check: checkSecond},
	"HVALS":   {form: "{key}", on: Hash, check: checkEach},
	"HKEYS":   {form: "{key}", on: Hash},
	"HLEN":    {form: "{key}", on: Hash},
	"HEXISTS": {form: "{key} {field}", on: Hash},
	"HSTRLEN": {form: "{key} {field}", on: Hash},
	"HSET":    {form: "{key} [{field} {value}]", on: Hash},
	"HSETNX":  {form: "{key} {field} {value}", on: Hash},
	"HINCRBY": {form: "{key} {field} {by}", on: Hash, counter: true},
	"HDEL":    {form: "{key} [{field}]", on: Hash},

	"LPUSH":  {form: "{key} [{value}]", on: List},
	"RPUSH":  {form: "{key} [{value}]", on: List},
	"LPOP":   {form: "{key}", on: List, check: checkWhole},
	"RPOP":   {form: "{key}", on: List, check: checkWhole},
	"LLEN":   {form: "{key}", on: List},
	"LRANGE": {form: "{key} {start} {end}", on: List, check: checkEach},
	"LINDEX": {form: "{key} {index}", on: List, check: checkWhole},
	"LSET":   {form: "{key} {index} {value}", on: List},
	"LTRIM":  {form: "{key} {start} {end}", on: List},

	"SADD":        {form: "{key} [{member}]", on: Set},
	"SREM":        {form: "{key} [{member}]", on: Set},
	"SISMEMBER":   {form: "{key} {member}", on: Set},
	"SMISMEMBER":  {form: "{key} [{member}]", on: Set},
	"SMEMBERS":    {form: "{key}", on: Set},
	"SCARD":       {form: "{key}", on: Set},
	"SRANDMEMBER": {form: "{key}", on: Set},
	"SPOP":        {form: "{key}", on: Set},

	"ZADD":             {form: "{key} [{score} {member}]", on: SortedSet},
	"ZINCRBY":          {form: "{key} {score} {member}", on: SortedSet},
	"ZREM":             {form: "{key} [{member}]", on: SortedSet},
	"ZPOPMIN":          {form: "{key}", on: SortedSet},
	"ZPOPMAX":          {form: "{key}", on: SortedSet},
	"ZREMRANGEBYRANK":  {form: "{key} {start} {end}", on: SortedSet},
	"ZREMRANGEBYSCORE": {form: "{key} {low} {high}", on: SortedSet},
	"ZRANGE":           {form: "{key} {start} {end}", on: SortedSet},
	"ZREVRANGE":        {form: "{key} {start} {end}", on: SortedSet},
	"ZRANGEBYSCORE":    {form: "{key} {low} {high}", on: SortedSet},
	"ZREVRANGEBYSCORE": {form: "{key} {high} {low}", on: SortedSet},
	"ZCOUNT":           {form: "{key} {low} {high}", on: SortedSet},
	"ZCARD":            {form: "{key}", on: SortedSet},
	"ZSCORE":           {form: "{key} {member}", on: SortedSet},
	"ZMSCORE":          {form: "{key} [{member}]", on: SortedSet},
	"ZRANK":            {form: "{key} {member}", on: SortedSet},
	"ZREVRANK":         {form: "{key} {member}", on: SortedSet},

	"XADD": {form: "{key} * {field} {value}", on: Stream},
	"XLEN": {form: "{key}", on: Stream},

	"PUBLISH":  {form: "{key} {value}", on: Channel},
	"SPUBLISH": {form: "{key} {value}", on: Channel},

	"SETBIT":   {form: "{key} {index} {number:0-1}", on: Bitmap},
	"GETBIT":   {form: "{key} {index}", on: Bitmap},
	"BITCOUNT": {form: "{key}", on: Bitmap},
	"BITPOS":   {form: "{key} {number:0-1}", on: Bitmap},
}

// refusal returns the reason why workloads must not use a command, or "" if
// they may use it.
func refusal(name string) string {
	switch name {
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "PUBSUB":
		return "makes the server push messages; use the subscribers section; subscribers receive what the PUBLISH or SPUBLISH operations send"
	case "XREAD", "XREADGROUP", "XGROUP", "XACK", "XCLAIM", "XAUTOCLAIM":
		return "reads a stream for a consumer; use the consumers section; consumers receive what the XADD operations write"
	case "BLPOP", "BRPOP", "BLMOVE", "BLMPOP", "BRPOPLPUSH", "BZPOPMIN", "BZPOPMAX", "BZMPOP", "WAIT", "WAITAOF":
		return "may block its connection, and with it the requests behind it; use a non-blocking command"
	case "MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH":
		return "is only one part of a transaction; list the commands under steps, and set transaction: true"
	case "EVAL", "EVAL_RO", "FCALL", "FCALL_RO", "SCRIPT", "FUNCTION":
		return `cannot be used directly; write the script under scripts and call it by "EVALSHA {script:NAME} 1 {key}"`
	case "AUTH", "HELLO", "RESET", "SELECT", "QUIT", "MONITOR", "SYNC", "PSYNC", "REPLCONF", "CLIENT", "ASKING", "READONLY", "READWRITE":
		return "changes the state of its connection, which a workload may not do"
	case "FLUSHALL", "FLUSHDB", "SWAPDB", "SHUTDOWN", "CONFIG", "CLUSTER", "DEBUG", "MIGRATE", "MODULE", "ACL", "REPLICAOF",
		"SLAVEOF", "FAILOVER", "SAVE", "BGSAVE", "BGREWRITEAOF", "KEYS", "SCAN", "RANDOMKEY", "DBSIZE", "INFO", "COMMAND", "DFLYCLUSTER":
		return "acts on the server, not on a key; a workload may not send it"
	}
	return ""
}

// suits reports whether a command works on the type of a family's keys. Redis
// stores bitmaps as strings. But Bitmap is a separate type here, because
// bitmaps have no stamps.
func (c *command) suits(f *Family) bool {
	return c.on == f.kind() || c.on == anyType && f.kind() != Channel
}

// byDefault reports whether a command works on this family if its operation
// names no families.
func (c *command) byDefault(f *Family) bool { return c.suits(f) && c.counter == f.Counter }

// valueOr returns the value that p points to, or the default if p is nil.
func valueOr[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}
