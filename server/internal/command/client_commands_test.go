package command_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

func TestClientCommandsAnswerAsRedis(t *testing.T) {
	oracle(t, false, `
		CLIENT PAUSE x
		CLIENT PAUSE -1
		CLIENT PAUSE 1.5
		CLIENT PAUSE 1 foo
		CLIENT PAUSE 0
		CLIENT PAUSE 0 write
		CLIENT UNPAUSE
		CLIENT UNBLOCK x
		CLIENT UNBLOCK 555 foo
		CLIENT UNBLOCK 555
		CLIENT UNBLOCK 555 ERROR
		CLIENT LIST ID
		CLIENT LIST ID x
		CLIENT LIST ID 55555
		CLIENT LIST TYPE foo
		CLIENT LIST TYPE pubsub
		CLIENT LIST TYPE replica
		CLIENT LIST foo
		CLIENT KILL foo
		CLIENT KILL ID x
		CLIENT KILL ID 0
		CLIENT KILL ID 55555
		CLIENT KILL TYPE x
		CLIENT KILL TYPE pubsub
		CLIENT KILL USER x
		CLIENT KILL SKIPME foo
		CLIENT KILL MAXAGE 5
		CLIENT KILL ADDR x:1 LADDR y:2 SKIPME no
		CLIENT REPLY x
		CLIENT NO-EVICT on
		CLIENT NO-EVICT off
		CLIENT NO-EVICT x
		CLIENT SETNAME a
		CLIENT GETNAME
		RESET
		~HELLO 3
		CLIENT GETNAME
		SLOWLOG GET x
		SLOWLOG GET -2
		SLOWLOG GET 1 2
		SLOWLOG NOSUCH
		SLOWLOG RESET
		SLOWLOG LEN
		SLOWLOG GET
		SHUTDOWN ABORT
		SHUTDOWN ABORT NOSAVE
		SHUTDOWN SAVE NOSAVE
		SHUTDOWN x
		CONFIG GET slowlog-log-slower-than
		CONFIG GET slowlog-max-len
	`)
}

// TestSlowLogAsRedis writes every command to the slow log, and compares the
// logged arguments with Redis's.
func TestSlowLogAsRedis(t *testing.T) {
	long := strings.Repeat("x", 200)
	many := strings.Repeat("a b ", 20)
	var got [2]string
	for i, addr := range []string{peer.Redis7.Start(t, "--databases", "1"), startNode(t, false)} {
		c := peer.Dial(t, addr)
		for _, line := range []string{"CONFIG SET slowlog-log-slower-than 0", "SLOWLOG RESET", "CLIENT SETNAME n",
			"SET k " + long, "MSET " + many, "AUTH secret", "MULTI", "SET in transaction", "EXEC", "GET a b", "NOSUCH",
			"CONFIG SET slowlog-log-slower-than -1 slowlog-max-len 6", "GET unseen"} {
			c.Do(strings.Fields(line)...)
		}
		reply := oneLine(c.Value("SLOWLOG", "GET", "-1"))
		// Remove each entry's timestamp and duration, which differ between the
		// servers. Keep its ID.
		reply = regexp.MustCompile(`(:"\d+") :"\d+" :"\d+" \*`).ReplaceAllString(reply, "$1 *")
		got[i] = regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllString(reply, "ADDR") + oneLine(c.Value("SLOWLOG", "LEN"))
	}
	if got[0] != got[1] {
		t.Errorf("\n     Redis: %s\n slotbench: %s", got[0], got[1])
	}
}

func TestClientListAsRedis(t *testing.T) {
	conversation := `
		a: CLIENT SETNAME subscriber
		a: SUBSCRIBE x
		a: PSUBSCRIBE y*
		b: CLIENT SETNAME transaction
		b: WATCH k
		b: MULTI
		b: GET k
		c: SET k 1
		d: CLIENT SETNAME monitor
		d: MONITOR
		c: CLIENT SETNAME observer
	`
	flags := regexp.MustCompile(`name=(\w+) .* flags=(\w+) db=0 (sub=.* multi=-?\d+) `)
	seen := func(addr, command string) (lines []string) {
		s := newTestServer(t, addr)
		for line := range strings.Lines(conversation) {
			if line = strings.TrimSpace(line); line != "" {
				s.runLine(line)
			}
		}
		words := strings.Fields(command)
		for _, m := range flags.FindAllStringSubmatch(peer.Dial(t, addr).Text(words...), -1) {
			lines = append(lines, strings.Join(m[1:], " "))
		}
		return lines
	}
	for _, command := range []string{"CLIENT LIST", "CLIENT LIST TYPE pubsub"} {
		want := seen(peer.Redis7.Start(t, "--databases", "1"), command)
		got := seen(startNode(t, false), command)
		if strings.Join(got, "\n") != strings.Join(want, "\n") || len(want) == 0 {
			t.Errorf("%s\n     Redis: %q\n slotbench: %q", command, want, got)
		}
	}
}

// TestClientMemoryAsRedis compares the memory sizes in CLIENT LIST for two
// clients. One is running a command. The other does not read its replies.
func TestClientMemoryAsRedis(t *testing.T) {
	t.Parallel()
	fields := regexp.MustCompile(` (qbuf|argv-mem|multi-mem|obl|oll|omem)=\d+`)
	unmeasured := regexp.MustCompile(` (rbs|tot-mem)=0 | name=reader .* omem=0 `) // these sizes need a moment to become positive
	var own [2]string
	for i, addr := range []string{peer.Redis7.Start(t, "--databases", "1"), startNode(t, false)} {
		c, reader := peer.Dial(t, addr), peer.Dial(t, addr)
		for _, command := range []string{"INFO", "LIST"} {
			line := c.Text("CLIENT", command)
			own[i] += strings.Join(fields.FindAllString(line[:strings.Index(line, "\n")], -1), "") + "\n"
		}
		c.Text("SET", "k", strings.Repeat("x", 1<<20))
		reader.Text("CLIENT", "SETNAME", "reader")
		for range 32 {
			reader.Send([]string{"GET", "k"})
		}
		testkit.Until(t, addr+" shows the buffered output of a client that does not read", func() bool {
			return !unmeasured.MatchString(c.Text("CLIENT", "LIST"))
		})
	}
	if own[0] != own[1] {
		t.Errorf("\n     Redis: %s\n slotbench: %s", own[0], own[1])
	}
}

func TestMonitorAsRedis(t *testing.T) {
	monitored := func(addr string) string {
		client, monitor := peer.Dial(t, addr), dialTestClient(t, addr)
		monitor.send([]byte("MONITOR"))
		text := monitor.receive()
		for _, line := range []string{"PING", "SET k 1", "MULTI", "GET k", "INCR k", "EXEC", "AUTH x", "AUTH a b", "HELLO 3 AUTH u p",
			"CONFIG GET hz", "GET", "NOSUCH", "CLIENT LIST", "CLIENT GETNAME", "WATCH a b", "MULTI", "NOSUCH", "EXEC", "PUBLISH c x"} {
			client.Do(strings.Fields(line)...)
		}
		client.Do("SET", "bin", "\x00\"\n\xff")
		text += "\n"
		for !strings.Contains(text, "xff") {
			text += monitor.receive() + "\n"
		}
		monitor.send([]byte("RESET"))
		for monitor.receive() != `+"RESET"` { // skip the commands that MONITOR shows before RESET
		}
		client.Do("PING")
		monitor.send([]byte("ECHO"), []byte("end"))
		text += monitor.receive()
		return regexp.MustCompile(`\d+\.\d{6} \[0 127\.0\.0\.1:\d+\]`).ReplaceAllString(text, "WHEN WHO")
	}
	want, got := monitored(peer.Redis7.Start(t, "--databases", "1")), monitored(startNode(t, false))
	if want != got {
		t.Errorf("\nRedis:\n%s\nslotbench:\n%s", want, got)
	}
}

// TestServerCommandsInTransactions runs transactions that mix two kinds of
// commands: some lock slots, and others concern connections or the whole
// server.
func TestServerCommandsInTransactions(t *testing.T) {
	t.Parallel()
	var replies [2]string
	for i, addr := range []string{peer.Redis7.Start(t, "--databases", "1"), startNode(t, false)} {
		victim, c := peer.Dial(t, addr), peer.Dial(t, addr)
		id := victim.Text("CLIENT", "ID")
		c.Text("MULTI")
		for _, command := range []string{
			"SET k 1", "CLIENT LIST ID " + id, "CLIENT KILL ID " + id, "CLIENT KILL 127.0.0.1:1", "CLIENT INFO", "MEMORY PURGE",
			"REPLICAOF 127.0.0.1 1", "SET k 2", "GET k",
		} {
			c.Text(strings.Fields(command)...)
		}
		reply := regexp.MustCompile(`"id=[^"]*(flags=\w+)[^"]*"`).ReplaceAllString(oneLine(c.Value("EXEC")), "$1")
		replies[i] = fmt.Sprint(reply, oneLine(c.Value("SET", "k", "3")), oneLine(c.Value("REPLICAOF", "127.0.0.1", "1")), oneLine(c.Value("REPLICAOF", "NO", "ONE")))
	}
	if replies[0] != replies[1] {
		t.Errorf("\nRedis:\n%s\nslotbench:\n%s", replies[0], replies[1])
	}
}

// TestPauseKeepsExpiredKeys lets a key expire during a pause. Clients must not
// see it, but the server must not delete it before the pause ends.
func TestPauseKeepsExpiredKeys(t *testing.T) {
	t.Parallel()
	var replies [2][]string
	for i, addr := range []string{peer.Redis7.Start(t, "--databases", "1"), startNode(t, false)} {
		c := peer.Dial(t, addr)
		note := func(args ...string) {
			replies[i] = append(replies[i], strings.Join(args, " ")+": "+oneLine(c.Value(args...)))
		}
		expired := func() {
			_, rest, _ := strings.Cut(c.Text("INFO", "stats"), "expired_keys:")
			count, _, _ := strings.Cut(rest, "\r")
			replies[i] = append(replies[i], "expired keys: "+count)
		}
		note("MULTI")
		note("SET", "a", "1", "PX", "20")
		note("SET", "b", "1")
		note("CLIENT", "PAUSE", "100000", "WRITE")
		note("EXEC")
		c.AwaitChange("$1", "GET", "a")
		note("EXISTS", "a")
		note("DBSIZE")
		expired()
		note("CLIENT", "UNPAUSE")
		note("GET", "a")
		note("DBSIZE")
		expired()
	}
	if want, got := strings.Join(replies[0], "\n"), strings.Join(replies[1], "\n"); got != want {
		t.Errorf("\nRedis:\n%s\nslotbench:\n%s", want, got)
	}
}

func TestPauseAndKillAsRedis(t *testing.T) {
	oracleWithClients(t, false, `
		a: CLIENT PAUSE 100000 WRITE
		b: GET k
		b! SET k 1
		a: GET k
		a: CLIENT UNPAUSE
		b<
		a: GET k
		a: CLIENT PAUSE 100000 WRITE
		b! PUBLISH c 1
		c: MULTI
		c: GET k
		c: EXEC
		a: CLIENT UNPAUSE
		b<
		a: SCRIPT LOAD "#!lua flags=no-writes\nreturn 5"
		a: CLIENT PAUSE 100000 WRITE
		b: EVAL "#!lua flags=no-writes\nreturn 6" 0
		b: EVAL "#!lua flags=allow-stale,no-writes\nreturn redis.call('get', KEYS[1])" 1 k
		b: EVAL_RO "return redis.call('get', KEYS[1])" 1 k
		b: EVALSHA bacb0fa9e0511ae36561f3fbe6a4b9d07a79e1a4 0
		b: MULTI
		b: EVAL "#!lua flags=no-writes\nreturn 7" 0
		b: EXEC
		b! EVAL "return 8" 0
		a: CLIENT UNPAUSE
		b<
		a: CLIENT PAUSE 100000 WRITE
		b! EVAL "#!lua\nreturn 9" 0
		a: CLIENT UNPAUSE
		b<
		a: CLIENT PAUSE 50 ALL
		b> GET k
		b<
		a: GET k
		c: CLIENT KILL TYPE pubsub
		b: SUBSCRIBE x
		c: CLIENT KILL TYPE pubsub
		b<
		c: PUBSUB CHANNELS
		c: CLIENT KILL TYPE normal SKIPME no
		c<
	`)
}
