package migrate

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
)

func TestNoKeyDoesNotConnect(t *testing.T) {
	s := newSource(t, func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("connected") })
	s.set("old", "v", nowMillis) // this key has expired
	if found, err := s.migrate(command.Migration{}, "nope", "old"); found || err != nil {
		t.Errorf("Migrate = %v, %v; want false, nil", found, err)
	}
}

func TestFrames(t *testing.T) {
	var sent [][]string
	s := newSource(t, script(t, func(words []string) string {
		sent = append(sent, words)
		return "+OK\r\n"
	}))
	s.set("a", "1", 0)
	s.set("b", "two", nowMillis+1500)
	s.set("c", "three", nowMillis+1)
	found, err := s.migrate(command.Migration{Asking: true, Replace: true, AUTH: true, User: "u", Password: "p", DB: 3}, "a", "b", "nope", "c")
	if !found || err != nil {
		t.Fatalf("Migrate = %v, %v; want true, nil", found, err)
	}
	if here := s.has("a", "b", "c"); here != nil {
		t.Errorf("keys still on the source: %q, want none", here)
	}
	want := [][]string{
		{"AUTH", "u", "p"},
		{"SELECT", "3"},
		{"RESTORE-ASKING", "a", "0", dumped("1"), "REPLACE"},
		{"RESTORE-ASKING", "b", "1500", dumped("two"), "REPLACE"},
		{"RESTORE-ASKING", "c", "1", dumped("three"), "REPLACE"},
	}
	if fmt.Sprintf("%q", sent) != fmt.Sprintf("%q", want) {
		t.Errorf("sent %q\nwant %q", sent, want)
	}
	s.set("d", "4", 0)
	if _, err := s.migrate(command.Migration{AUTH: true, User: "u", Password: "p", DB: 3}, "d"); err != nil || s.dialled != 1 {
		t.Errorf("%v; dialled %d times, want the connection to be reused", err, s.dialled)
	}
	s.set("e", "5", 0)
	if _, err := s.migrate(command.Migration{}, "e"); err != nil || s.dialled != 2 {
		t.Errorf("%v; dialled %d times, want a new, unauthenticated connection", err, s.dialled)
	}
}

func dumped(text string) string { return string(rdb.AppendDump(nil, rdb.TypeString, []byte(text))) }

func TestBatchesAreBounded(t *testing.T) {
	const keys = 1000
	atOnce, most := 0, 0
	s := newSource(t, script(t, func([]string) string { return "+OK\r\n" }))
	begun := s.Flights
	s.Flights = counting{begun, func(n int) { atOnce += n; most = max(most, atOnce) }}
	var names []string
	for i := range keys {
		names = append(names, strconv.Itoa(i))
		s.set(names[i], strings.Repeat("v", 1000), 0)
	}
	s.set("large", strings.Repeat("v", 2*maxInFlightBytes), 0)
	if _, err := s.migrate(command.Migration{}, append(names, "large")...); err != nil {
		t.Fatal(err)
	}
	if most > (maxInFlightBytes+batchBytes)/1000 || atOnce != 0 {
		t.Errorf("up to %d keys were in flight at once and %d remain; want a bounded number and none remaining", most, atOnce)
	}
	if here := s.has(append(names, "large")...); here != nil {
		t.Errorf("%d keys are still on the source, want none", len(here))
	}
}

type counting struct {
	Flights
	count func(int)
}

func (c counting) Begin(keys [][]byte) bool {
	begun := c.Flights.Begin(keys)
	if begun {
		c.count(len(keys))
	}
	return begun
}

func (c counting) End(keys [][]byte) {
	c.Flights.End(keys)
	c.count(-len(keys))
}

// TestFailures migrates three keys to targets that fail in different ways. It
// checks MIGRATE's error, and which keys stay.
func TestFailures(t *testing.T) {
	never := make(chan struct{})
	t.Cleanup(func() { close(never) })
	cases := []struct {
		name    string
		request command.Migration
		answer  func(words []string) string
		want    string
		stay    string
	}{
		{"an error for one key", command.Migration{}, func(words []string) string {
			if words[1] == "b" {
				return "-BUSYKEY Target key name already exists.\r\n"
			}
			return "+OK\r\n"
		}, "ERR Target instance replied with error: BUSYKEY Target key name already exists.", "[b]"},
		{"the first error is reported", command.Migration{}, func(words []string) string { return "-" + words[1] + "\r\n" },
			"ERR Target instance replied with error: a", "[a b c]"},
		{"COPY keeps the keys", command.Migration{Copy: true}, func([]string) string { return "+OK\r\n" }, "<nil>", "[a b c]"},
		{"the target hangs up after one key", command.Migration{}, func(words []string) string {
			if words[1] == "b" {
				return ""
			}
			return "+OK\r\n"
		}, "IOERR error or timeout reading to target instance", "[b c]"},
		{"the target stops answering after one key", command.Migration{Timeout: peer.DetectionMillis * time.Millisecond}, func(words []string) string {
			if words[1] == "b" {
				<-never
			}
			return "+OK\r\n"
		}, "IOERR error or timeout reading to target instance", "[b c]"},
		{"a malformed reply", command.Migration{}, func([]string) string { return "hello\r\n" },
			"IOERR error or timeout reading to target instance", "[a b c]"},
		{"an oversized reply", command.Migration{}, func([]string) string { return "$9999999\r\n" + strings.Repeat("x", 2*maxReplyBytes) },
			"IOERR error or timeout reading to target instance", "[a b c]"},
		{"an integer reply", command.Migration{}, func([]string) string { return ":1\r\n" },
			"ERR Target instance replied with error: 1", "[a b c]"},
		{"a wrong password", command.Migration{AUTH: true, Password: "p"}, func([]string) string { return "-WRONGPASS no\r\n" },
			"ERR Target instance replied with error: WRONGPASS no", "[a b c]"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newSource(t, script(t, c.answer))
			for _, key := range []string{"a", "b", "c"} {
				s.set(key, "v", 0)
			}
			found, err := s.migrate(c.request, "a", "b", "c")
			if !found || fmt.Sprint(err) != c.want {
				t.Errorf("Migrate = %v, %v; want true, %s", found, err, c.want)
			}
			if here := fmt.Sprint(s.has("a", "b", "c")); here != c.stay {
				t.Errorf("keys on the source: %s, want %s", here, c.stay)
			}
		})
	}
}

// In TestAnswersBeforeSilence, the target answers for only the first two of
// five keys. These two must be deleted, although the transfer was waiting for
// all answers.
func TestAnswersBeforeSilence(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		r := bufio.NewReader(conn)
		for n := 0; ; n++ {
			if _, err := readCommand(r); err != nil {
				return
			}
			if n < 2 {
				_, _ = io.WriteString(conn, "+OK\r\n")
			}
		}
	}()
	s := newSource(t, new(net.Dialer).DialContext)
	names := []string{"a", "b", "c", "d", "e"}
	for _, key := range names {
		s.set(key, "v", 0)
	}
	_, err = s.migrate(command.Migration{Addr: l.Addr().String(), Timeout: peer.DetectionMillis * time.Millisecond}, names...)
	if here := fmt.Sprint(s.has(names...)); here != "[c d e]" || fmt.Sprint(err) != "IOERR error or timeout reading to target instance" {
		t.Errorf("got error %v with %s on the source, want a read timeout with [c d e]", err, here)
	}
}

// TestDeadIdleLink checks that MIGRATE opens a new connection if the target has
// closed an idle one. If the target closes the new one, too, MIGRATE must
// return an error.
func TestDeadIdleLink(t *testing.T) {
	commands := 0
	s := newSource(t, script(t, func([]string) string {
		commands++
		if commands == 2 || commands > 3 {
			return ""
		}
		return "+OK\r\n"
	}))
	for i, want := range []string{"<nil>", "<nil>", "IOERR error or timeout reading to target instance"} {
		key := strconv.Itoa(i)
		s.set(key, "v", 0)
		if _, err := s.migrate(command.Migration{}, key); fmt.Sprint(err) != want {
			t.Errorf("request %d: %v, want %s", i, err, want)
		}
	}
	if commands != 5 || s.dialled != 3 {
		t.Errorf("got %d commands on %d connections, want 5 on 3", commands, s.dialled)
	}
}

// TestTwoMigrationsOfTheSameKeys runs two migrations of the same keys, in
// opposite orders. Each key must be moved once, and the migrations must not
// block each other for ever.
func TestTwoMigrationsOfTheSameKeys(t *testing.T) {
	var mu sync.Mutex
	restored := make(map[string]int)
	s := newSource(t, script(t, func(words []string) string {
		mu.Lock()
		defer mu.Unlock()
		restored[words[1]]++
		return "+OK\r\n"
	}))
	var names, reversed []string
	for i := range 200 {
		names = append(names, strconv.Itoa(i))
		reversed = append([]string{names[i]}, reversed...)
		s.set(names[i], strings.Repeat("v", 5000), 0)
	}
	dial := s.Dial
	s.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		mu.Lock()
		defer mu.Unlock()
		return dial(ctx, network, addr)
	}
	var group sync.WaitGroup
	for _, order := range [][]string{names, reversed} {
		group.Go(func() {
			if _, err := s.migrate(command.Migration{}, order...); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	for _, key := range names {
		if restored[key] != 1 {
			t.Errorf("key %s was restored %d times, want once", key, restored[key])
		}
	}
	if here := s.has(names...); here != nil {
		t.Errorf("keys still on the source: %q, want none", here)
	}
}

func TestCloseEndsTransfers(t *testing.T) {
	asked := make(chan struct{})
	never := make(chan struct{})
	t.Cleanup(func() { close(never) })
	s := newSource(t, script(t, func([]string) string {
		close(asked)
		<-never
		return ""
	}))
	s.set("a", "v", 0)
	go func() {
		<-asked
		_ = s.Close()
	}()
	if _, err := s.migrate(command.Migration{}, "a"); err == nil {
		t.Error("Migrate succeeded although Close interrupted it; want an error")
	}
	if here := s.has("a"); len(here) != 1 {
		t.Error("the interrupted migration deleted the key; want it kept")
	}
	if _, err := s.migrate(command.Migration{}, "a"); err == nil {
		t.Error("Migrate succeeded after Close; want an error")
	}
}

// TestRealServer migrates keys to a real redis-server. The server must accept
// some of them, and refuse others.
func TestRealServer(t *testing.T) {
	addr := peer.Redis7.Start(t, "--requirepass", "secret")
	target := peer.Dial(t, addr)
	target.Text("AUTH", "secret")
	s := newSource(t, new(net.Dialer).DialContext)
	s.NowMillis = func() int64 { return time.Now().UnixMilli() }
	binary := "\x00\xff\r\n" + strings.Repeat("z", 300_000)
	values := map[string]string{"int": "12345", "text": "hello", "empty": "", "binary": binary, "{x}": strings.Repeat("abc", 99)}
	var keys []string
	for key, value := range values {
		s.set(key, value, 0)
		keys = append(keys, key)
	}
	s.set("ends", "v", time.Now().UnixMilli()+100_000)
	keys = append(keys, "ends")
	request := command.Migration{Addr: addr, AUTH: true, Password: "secret", DB: 2}
	if _, err := s.migrate(request, keys...); err != nil {
		t.Fatal(err)
	}
	target.Text("SELECT", "2")
	for key, value := range values {
		if got := target.Text("GET", key); got != value {
			t.Errorf("key %s has the wrong value on the target: %.40q", key, got)
		}
		if got := target.Text("PTTL", key); got != "-1" {
			t.Errorf("key %s has PTTL %s on the target, want -1", key, got)
		}
	}
	if left, _ := strconv.Atoi(target.Text("PTTL", "ends")); left < 1 || left > 100_000 {
		t.Errorf("the expiring key has PTTL %d on the target, want 1 to 100000", left)
	}
	s.set("int", "9", 0)
	const busy = "ERR Target instance replied with error: BUSYKEY Target key name already exists."
	if _, err := s.migrate(request, "int"); fmt.Sprint(err) != busy || len(s.has("int")) != 1 {
		t.Errorf("migrating a key that exists on the target: got %v, want BUSYKEY and the key kept on the source", err)
	}
	request.Replace = true
	if _, err := s.migrate(request, "int"); err != nil || target.Text("GET", "int") != "9" {
		t.Errorf("with REPLACE: got error %v, want no error and the new value on the target", err)
	}
	s.set("text", "v", 0)
	const noAuth = "ERR Target instance replied with error: NOAUTH Authentication required."
	if _, err := s.migrate(command.Migration{Addr: addr}, "text"); fmt.Sprint(err) != noAuth {
		t.Errorf("without a password: got %v, want NOAUTH", err)
	}
}

func TestNobodyListens(t *testing.T) {
	addr := fmt.Sprint("127.0.0.1:", testkit.Port(t))
	s := newSource(t, new(net.Dialer).DialContext)
	s.set("a", "v", 0)
	if _, err := s.migrate(command.Migration{Addr: addr}, "a"); fmt.Sprint(err) != "IOERR error or timeout writing to target instance" {
		t.Error(err)
	}
}
