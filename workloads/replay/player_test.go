package replay

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/scriptsource"
	"slotbench/internal/redis/slot"
)

const logSeconds = 1_700_000_000

// logOf returns a MONITOR log. Its lines are separated by ";", as "MICROS [DB/]CLIENT WORDS…".
func logOf(lines string) []byte {
	log := []byte("OK\n")
	for line := range strings.SplitSeq(lines, ";") {
		words := strings.Fields(line)
		micros, _ := strconv.Atoi(words[0])
		db, client, hasDB := strings.Cut(words[1], "/")
		if !hasDB {
			db, client = "0", words[1]
		}
		log = fmt.Appendf(log, "%d.%06d [%s %s] \"%s\"\n", logSeconds+micros/1e6, micros%1e6, db, client, strings.Join(words[2:], `" "`))
	}
	return log
}

// surveyed returns a trace of files for a driver that keeps clients.
func surveyed(t *testing.T, o Options, files ...[]byte) *Trace {
	t.Helper()
	o.Files = lists.Map(files, func(content []byte) string { return write(t, "file", content) })
	o.Speed = 1
	o.Clients = 2
	var err error
	if o.Survey, err = NewSurvey(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	return New(o)
}

// transcript returns a trace's requests as "[DB/]CLIENT COMMANDS". "+" marks one that joins a
// pipeline, and "~" one on a connection of its own.
func transcript(t *testing.T, trace *Trace, cluster bool) string {
	t.Helper()
	var all []string
	err := trace.each(t.Context(), cluster, func(r *request.Request, s request.Sender) bool {
		commands := resp.SplitCommands(r.Frame)
		if len(commands) != 1 && (r.Form == nil || r.Form.Answers != len(commands)) {
			t.Fatalf("%q has the form %+v", r.Frame, r.Form)
		}
		text := strings.TrimPrefix(fmt.Sprintf("%d/%d", s.DB, s.Client), "0/")
		if s.Joins {
			text += "+"
		}
		if s.Use != request.Prompt {
			text += "~"
		}
		if string(commands[0][0]) == "RESTORE" {
			commands[0] = commands[0][:min(3, len(commands[0]))]
		}
		all = append(all, text+" "+string(bytes.Join(slices.Concat(commands...), []byte(" "))))
		return true
	})
	if err != nil {
		all = append(all, err.Error())
	}
	return strings.Join(all, "; ")
}

const counting = "redis.call('incr',KEYS[1])"

var (
	countingID = scriptsource.SHA1([]byte(counting))
	loaded     = map[string]bool{countingID: true, "ab": true}
)

var logCases = []struct {
	name      string
	options   Options
	cluster   bool
	log, want string // "|" separates logs
	removal   string
}{
	{name: "pipelines", log: "0 a get k; 20 a get l; 45 a get m; 46 b get n; 47 a get o",
		want: "0 GET k; 0+ GET l; 0 GET m; 1 GET n; 0 GET o"},
	{name: "a long line takes longer", log: "0 a echo " + strings.Repeat("x", 1000) + "; 45 a ping",
		want: "0 ECHO " + strings.Repeat("x", 1000) + "; 0+ PING"},
	{name: "logs merge", options: Options{Recording: true}, log: "0 a get k; 9 a get l; 200 a get m | 5 b get n; 100 b get o",
		want: "0 GET k; 0+ GET l; 1 GET n; 1 GET o; 0 GET m"},
	{name: "a transaction", log: "0 a watch k; 100 a multi; 150 b get k; 200 a incr k; 900 a get l; 901 a exec",
		want: "0 WATCH k; 1 GET k; 0 MULTI INCR k GET l EXEC", removal: "0 DEL k"},
	{name: "transactions that are aborted or cut off", log: "0 a exec; 100 a multi; 200 a exec; 300 a multi; 301 a get k",
		want: "0 MULTI EXEC; 0 MULTI GET k EXEC"},
	{name: "several slots", cluster: true, log: "0 a mget k l; 100 a multi; 101 a get k; 102 a get l; 103 a exec; 200 a sinter k l",
		want: "0 MGET k; 0+ MGET l; 0 MULTI GET k EXEC; 0+ MULTI GET l EXEC"},
	{name: "waiting", options: Options{Prefix: "p:"}, log: "0 a brpop q 0; 100 b subscribe c; 200 a publish c m",
		want: "0~ BRPOP p:q 0; 1~ SUBSCRIBE p:c; 0 PUBLISH p:c m", removal: "0 DEL p:q"},
	{name: "databases", options: Options{Databases: true}, log: "0 a incr k; 100 3/a select 3; 200 3/a incr k; 300 3/a select 4",
		want: "0 INCR k; 3/0 SELECT 3; 3/0 INCR k", removal: "0 DEL k; 3/0 DEL k"},
	{name: "one database", log: "0 a incr k; 100 3/a select 3; 200 3/a incr k; 300 3/a get k",
		want: "0 INCR db0:12wq:k; 0 INCR k; 0 GET k", removal: "0 DEL db0:12wq:k; 0 DEL k"},
	{name: "never sent", log: "0 a flushall; 1 a move k 1; 2 a copy k l db 1; 3 a script flush; 4 a swapdb 0 1; 5 a function flush"},
	{name: "read-only", options: Options{ReadOnly: true}, log: "0 a del k; 1 a publish c m; 2 a evalsha ab 1 k; 3 lua del k"},
	{name: "NOSCRIPT in the recording", options: Options{Loaded: loaded, Confined: true},
		log:  "0 a evalsha " + countingID + " 1 k; 100 a script load " + counting + "; 200 a evalsha " + countingID + " 1 k; 201 lua incr k",
		want: "0 SCRIPT load " + counting + "; 0 EVALSHA " + countingID + " 1 k", removal: "0 DEL k"},
	{name: "an unknown script", log: "0 a evalsha ab 1 k; 1 lua incr k; 2 lua incr l",
		want: "0 MULTI INCR k INCR l EXEC", removal: "0 DEL k; 0 DEL l"},
	{name: "a script makes names", options: Options{Loaded: loaded}, log: "0 a evalsha ab 1 k; 2 lua incr l",
		want: "0 EVALSHA ab 1 k", removal: "0 DEL k; 0 DEL l"},
	{name: "and would miss the prefix", options: Options{Loaded: loaded, Prefix: "p:"}, log: "0 a evalsha ab 1 k; 2 lua incr l",
		want: "0 MULTI INCR p:l EXEC", removal: "0 DEL p:l"},
	{name: "an unproven script", options: Options{Loaded: loaded, Confined: true}, log: "0 a evalsha ab 1 k; 2 lua get k; 99 a evalsha ab 1 k",
		want: "0 MULTI GET k EXEC"},
	{name: "times", options: Options{StartNanos: (logSeconds + 500) * 1e9},
		log:     "0 a set k v exat 1700000060; 2000 a xadd k * f v; 3000 a xack k g 1600000000000-0 1700000000002-0",
		want:    "0 SET k v exat 1700000560; 0 XADD k * f v; 0 XACK k g 1600000000000-0 1700000500002-0",
		removal: "0 DEL k"},
}

func TestMonitorLogs(t *testing.T) {
	for _, c := range logCases {
		trace := surveyed(t, c.options, lists.Map(strings.Split(c.log, "|"), logOf)...)
		if got := transcript(t, trace, c.cluster); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
		if got := transcript(t, trace.Removal(), false); got != c.removal {
			t.Errorf("%s: the removal is %q, want %q", c.name, got, c.removal)
		}
	}
}

// FuzzMonitorLog checks that any log gives whole commands, with as many replies as the driver expects.
func FuzzMonitorLog(f *testing.F) {
	for _, c := range logCases {
		f.Add(logOf(c.log), c.cluster)
	}
	f.Fuzz(func(t *testing.T, log []byte, cluster bool) {
		o := Options{Format: Monitor, Prefix: "p:", Amplify: 2, StartNanos: 1}
		transcript(t, surveyed(t, o, append([]byte("OK\n"), log...)), cluster)
	})
}

// dumpOf returns an RDB file that was saved some seconds before the log. Its keys had a TTL in seconds.
func dumpOf(age, ttl int, keys ...string) []byte {
	text := func(dump []byte, s string) []byte { return rdb.AppendString(dump, []byte(s)) }
	dump := text(text([]byte("REDIS0009\xfa"), "ctime"), strconv.Itoa(logSeconds-age))
	for _, key := range keys {
		dump = binary.LittleEndian.AppendUint64(append(dump, 0xfc), uint64(logSeconds-age+ttl)*1000)
		dump = text(text(append(dump, 0), key), "value")
	}
	dump = append(dump, 0xff)
	return binary.LittleEndian.AppendUint64(dump, rdb.CRC64(0, dump))
}

func TestStartingState(t *testing.T) {
	log := logOf("0 a incr n")
	trace := surveyed(t, Options{Prefix: "p:"}, dumpOf(60, 70, "aged"), dumpOf(60, 50, "expired"), dumpOf(61, 50, "sample"), log)
	if got, want := transcript(t, trace.Restoration(), false), "0 RESTORE p:aged 10000; 0 RESTORE p:sample 50000"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := transcript(t, trace.Removal(), false), "0 DEL p:aged; 0 DEL p:sample; 0 DEL p:n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	whole := dumpOf(0, 1, "k")
	for _, dump := range [][]byte{whole[:len(whole)-12], bytes.Replace(whole, []byte("value"), []byte("other"), 1)} {
		if _, err := NewSurvey(t.Context(), Options{Files: []string{write(t, "dump", dump), write(t, "log", log)}}); err == nil {
			t.Errorf("%q was accepted", dump)
		}
	}
}

func TestAMissingLogIsFound(t *testing.T) {
	for _, c := range []struct {
		read    int // keys
		below   slot.Slot
		missing bool
	}{{1000, 11000, true}, {1000, 16384, false}, {100, 16384, false}, {30, 11000, false}} {
		var lines []string
		for i := range c.read {
			if key := fmt.Sprint("key:", i); slot.Of([]byte(key)) < c.below {
				lines = append(lines, "0 a get "+key)
			}
		}
		s := surveyed(t, Options{}, logOf(strings.Join(lines, ";"))).Options().Survey
		if (s.Unlogged > 0) != c.missing {
			t.Errorf("%+v: %d slots have no log", c, s.Unlogged)
		}
	}
}

func TestASurveyCountsTheRequestsOfEachSlot(t *testing.T) {
	log := `1700000000.000001 [0 a:1] "GET" "foo"
1700000000.000002 [0 a:1] "MGET" "{foo}1" "bar" "{foo}2"
1700000000.000003 [0 a:1] "RENAME" "foo" "bar"
1700000000.000004 [0 a:1] "PING"
`
	requests := surveyed(t, Options{}, []byte(log)).Options().Survey.SlotRequests
	const foo, bar = 12182, 5061
	if requests[foo] != 2 || requests[bar] != 1 || lists.Sum(requests) != 3 {
		t.Errorf("foo has %d and bar %d of %d requests; want 2 and 1 of 3", requests[foo], requests[bar], lists.Sum(requests))
	}
}
