package command

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

func TestDecide(t *testing.T) {
	const none, some, all = 0, 1, 2 // how many of a command's two keys are missing
	for _, test := range []struct {
		kind    topology.RouteKind
		asking  bool
		keys    int
		missing int
		want    routing
	}{
		{topology.Mine, false, 2, all, runHere},
		{topology.Moved, false, 2, none, replyMoved},
		{topology.Moved, true, 2, none, replyMoved},
		{topology.Migrating, false, 2, none, runHere},
		{topology.Migrating, false, 2, some, replyTryAgain},
		{topology.Migrating, false, 2, all, replyAsk},
		{topology.Migrating, false, 1, 1, replyAsk},
		{topology.Importing, false, 2, none, replyMoved},
		{topology.Importing, true, 2, none, runHere},
		{topology.Importing, true, 2, some, replyTryAgain},
		{topology.Importing, true, 2, all, replyTryAgain},
		{topology.Importing, true, 1, 1, runHere},
		{topology.Unbound, true, 1, 0, replyUnbound},
		{topology.Down, true, 1, 0, replyDown},
	} {
		if got := decide(test.kind, test.asking, test.keys, test.missing); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestRoutedCommands(t *testing.T) {
	router := make(scriptedRouter)
	b := newTestContext(t, router)
	key := func(tag string) slot.Slot { return slot.Of([]byte(tag)) }
	router[key("moved")] = topology.Route{Kind: topology.Moved, Addr: "10.0.0.1:7001"}
	router[key("unbound")] = topology.Route{Kind: topology.Unbound}
	router[key("down")] = topology.Route{Kind: topology.Down}

	b.expect("SET here 1", "+OK\r\n")
	b.expect("GET {moved}k", fmt.Sprintf("-MOVED %d 10.0.0.1:7001\r\n", key("moved")))
	b.expect("GET unbound", "-CLUSTERDOWN Hash slot not served\r\n")
	b.expect("GET down", "-CLUSTERDOWN The cluster is down\r\n")
	b.expect("MGET here there", "-CROSSSLOT Keys in request don't hash to the same slot\r\n")
	b.expect("MGET moved here", "-CROSSSLOT Keys in request don't hash to the same slot\r\n")
	b.expect("MGET {here}a {here}b", "*2\r\n$-1\r\n$-1\r\n")

	b.expect("SET {m}a 1", "+OK\r\n")
	b.expect("SET {m}gone 1 PX 10", "+OK\r\n")
	router[key("m")] = topology.Route{Kind: topology.Migrating, Addr: "10.0.0.2:7002"}
	ask := fmt.Sprintf("-ASK %d 10.0.0.2:7002\r\n", key("m"))
	b.expect("GET {m}a", "$1\r\n1\r\n")
	b.expect("GET {m}b", ask)
	b.expect("SET {m}b 1", ask)
	b.expect("MGET {m}a {m}b", "-TRYAGAIN Multiple keys request during rehashing of slot\r\n")
	b.expect("MGET {m}b {m}c", ask)
	b.NowMillis += 10
	b.expect("GET {m}gone", ask) // an expired key counts as absent

	router[key("i")] = topology.Route{Kind: topology.Importing, Addr: "10.0.0.3:7003"}
	moved := fmt.Sprintf("-MOVED %d 10.0.0.3:7003\r\n", key("i"))
	b.expect("GET {i}a", moved)
	b.expect("ASKING", "+OK\r\n")
	b.expect("SET {i}a 1", "+OK\r\n")
	b.expect("GET {i}a", moved) // ASKING affects only one command
	b.expect("ASKING", "+OK\r\n")
	b.expect("NOSUCH", "-ERR unknown command 'NOSUCH', with args beginning with: \r\n")
	b.expect("GET {i}a", moved) // even an unknown command consumes ASKING
	b.expect("ASKING", "+OK\r\n")
	b.expect("MGET {i}a {i}b", "-TRYAGAIN Multiple keys request during rehashing of slot\r\n")
	b.expect("ASKING", "+OK\r\n")
	b.expect("MGET {i}a {i}a", "*2\r\n$1\r\n1\r\n$1\r\n1\r\n")
	b.expect("ASKING", "+OK\r\n")
	b.expect("MGET {i}b {i}b", "*2\r\n$-1\r\n$-1\r\n") // the same key twice counts as one key
	b.expect("ASKING", "+OK\r\n")
	b.expect("MGET {i}a {i}b {i}b", "-TRYAGAIN Multiple keys request during rehashing of slot\r\n")
	b.expect("PING", "+PONG\r\n")
}

// TestReplicaRunsReads checks that a replica runs commands that only read, also
// in transactions and scripts, if the client has sent READONLY. The replica
// redirects all other commands to its primary.
func TestReplicaRunsReads(t *testing.T) {
	router := make(scriptedRouter)
	b := newTestContext(t, router)
	b.expect("SET k 1", "+OK\r\n")
	s := slot.Of([]byte("k"))
	router[s] = topology.Route{Kind: topology.Copied, Addr: "10.0.0.2:7002"}
	b.SetStanding(Standing{Replica: true})
	moved := fmt.Sprintf("-MOVED %d 10.0.0.2:7002\r\n", s)
	b.expect("GET k", moved)
	b.expect("SET k 2", moved)
	b.expect("READONLY", "+OK\r\n")
	b.expect("GET k", "$1\r\n1\r\n")
	b.expect("SET k 2", moved)
	b.expect("EVAL 'return {redis.call(\"get\",KEYS[1])}' 1 k", "*1\r\n$1\r\n1\r\n")
	b.expect("MULTI", "+OK\r\n")
	b.expect("GET k", "+QUEUED\r\n")
	b.expect("EXEC", "*1\r\n$1\r\n1\r\n")
	b.expect("READWRITE", "+OK\r\n")
	b.expect("GET k", moved)
}

func TestWritesToKeysInFlightPark(t *testing.T) {
	b := newTestContext(t, nil)
	b.expect("SET k 1", "+OK\r\n")
	resumed := 0
	b.Client.Resume = func() { resumed++ }
	if !b.Flights.Begin([][]byte{[]byte("k")}) || b.Flights.Begin([][]byte{[]byte("x"), []byte("k")}) {
		t.Fatal("Begin must accept a new key and reject one that is already in flight")
	}
	b.expect("GET k", "$1\r\n1\r\n")
	b.expect("SET x 1", "+OK\r\n")
	b.Client.Asking = true
	for _, line := range []string{"SET k 2", "DEL a k", "INCR k"} {
		if outcome := b.run(line); outcome != Parked || len(b.Out) > 0 {
			t.Errorf("%s: outcome %d, reply %q, want it parked", line, outcome, b.Out)
		}
	}
	if !b.Client.Asking {
		t.Error("a parked command cleared the ASKING flag; want it kept")
	}
	b.Flights.End([][]byte{[]byte("k")})
	if resumed != 3 {
		t.Errorf("%d connections were resumed, want 3", resumed)
	}
	b.expect("INCR k", ":2\r\n")
}

func TestStandaloneCommandsHoldSeveralSlots(t *testing.T) {
	b := newTestContext(t, nil)
	var set, get []string
	for i := range 50 {
		set = append(set, fmt.Sprintf("key%d %d", i, i))
		get = append(get, fmt.Sprintf("key%d", 49-i))
	}
	b.expect("MSET "+strings.Join(set, " "), "+OK\r\n")
	b.run("MGET " + strings.Join(get, " "))
	reply, err := resp.Decode(b.Out)
	if err != nil || len(reply.Elems) != 50 || reply.Elems[0].Text != "49" || reply.Elems[49].Text != "0" {
		t.Errorf("MGET over many slots = %q (%v), want 50 values from 49 down to 0", b.Out, err)
	}
	total := store.Total(b.Store)
	if total.Writes != 50 || total.Reads != 50 {
		t.Errorf("the slot accounts show %d writes and %d reads, want 50 and 50", total.Writes, total.Reads)
	}
}

func TestAccounts(t *testing.T) {
	b := newTestContext(t, nil)
	b.expect("SET k hello", "+OK\r\n")
	b.expect("GET k", "$5\r\nhello\r\n")
	use := b.Store.Account(slot.Of([]byte("k"))).Use
	use.CPUNanos = 0 // an estimate, which differs from run to run
	want := store.Use{Reads: 1, Writes: 1, BytesIn: int64(len("SET k hello") + len("GET k")), BytesOut: int64(len("+OK\r\n") + len("$5\r\nhello\r\n"))}
	if use != want {
		t.Errorf("the slot's account is %+v, want %+v", use, want)
	}
	// Only one command in sampleEvery is timed, and its duration counts for all
	// of them. The clock of the test advances by 100 ns for each command.
	const commands = 20_000
	for range commands {
		b.run("GET k")
	}
	perCommand := float64(b.Store.Account(slot.Of([]byte("k"))).CPUNanos) / commands
	if perCommand < 80 || perCommand > 120 {
		t.Errorf("%.1f ns per command, want about 100", perCommand)
	}
}

func TestAuthentication(t *testing.T) {
	b := newTestContext(t, nil)
	b.Node = quietNode{password: "secret"}
	b.Client.Authenticated = false
	b.expect("GET k", "-NOAUTH Authentication required.\r\n")
	b.expect("PING", "-NOAUTH Authentication required.\r\n")
	b.expect("NOSUCH", "-ERR unknown command 'NOSUCH', with args beginning with: \r\n")
	b.expect("AUTH wrong", "-WRONGPASS invalid username-password pair or user is disabled.\r\n")
	b.expect("AUTH nobody secret", "-WRONGPASS invalid username-password pair or user is disabled.\r\n")
	b.expect("HELLO 3 AUTH default wrong", "-WRONGPASS invalid username-password pair or user is disabled.\r\n")
	b.run("HELLO 3")
	if !bytes.HasPrefix(b.Out, []byte("-NOAUTH HELLO must be called")) {
		t.Errorf("HELLO before AUTH = %q, want a NOAUTH error", b.Out)
	}
	b.expect("GET k", "-NOAUTH Authentication required.\r\n")
	b.expect("AUTH default secret", "+OK\r\n")
	b.expect("GET k", "$-1\r\n")
	b.expect("RESET", "+RESET\r\n")
	b.expect("GET k", "-NOAUTH Authentication required.\r\n")
}

func TestReplyModes(t *testing.T) {
	b := newTestContext(t, nil)
	b.expect("CLIENT REPLY SKIP", "")
	b.expect("PING", "")
	b.expect("PING", "+PONG\r\n")
	b.expect("CLIENT REPLY OFF", "")
	b.expect("PING", "")
	b.expect("NOSUCH", "")
	b.expect("CLIENT REPLY ON", "+OK\r\n")
	b.expect("PING", "+PONG\r\n")
}

func TestGetAndSetAllocateNothing(t *testing.T) {
	for name, router := range map[string]Router{"standalone": nil, "cluster": scriptedRouter{}} {
		t.Run(name, func(t *testing.T) {
			newTestContext(t, router).expectNoAllocations("SET key "+strings.Repeat("v", 100), "get key")
		})
	}
}

func TestEveryRowIsComplete(t *testing.T) {
	table := newTable(groups()) // newTable panics if a command is defined wrongly
	for _, cmd := range table.all {
		if table.relayed[cmd.full] == cmd { // only nodes send these commands
			continue
		}
		if cmd.Summary == "" || cmd.Since == "" || cmd.Complexity == "" || cmd.Group == "" {
			t.Errorf("%s: Summary, Since, Complexity or Group is empty", cmd.full)
		}
		if strings.HasSuffix(cmd.Summary, ".") {
			t.Errorf("%s: the summary ends in a full stop, which HELP adds", cmd.full)
		}
		if cmd.First != 0 && cmd.KeySpec == "" {
			t.Errorf("%s: has keys but no KeySpec", cmd.full)
		}
		if cmd.Flags&(Write|ReadOnly) == Write|ReadOnly {
			t.Errorf("%s: has both flags Write and ReadOnly", cmd.full)
		}
	}
}

// notFuzzed holds commands that the fuzz test leaves out. Some need a whole
// node, and others can need half a gigabyte of memory.
var notFuzzed = []string{"shutdown", "debug", "setrange", "setbit", "bitfield"}

func FuzzDispatch(f *testing.F) {
	for _, line := range []string{"SET k v EX 10", "GETEX k PERSIST", "INCRBYFLOAT k 1e10", "LCS a b IDX", "SETRANGE k 5 x",
		"HSET k f v f 1", "HRANDFIELD k -5 WITHVALUES", "SINTERCARD 1 k LIMIT 1", "SSCAN k 0 MATCH a*", "SPOP k 3",
		"COMMAND GETKEYS MSET a b", "COMMAND DOCS sort", "BITFIELD_RO k GET i5 #3", "BITPOS k 1 2 3 BIT", "BITOP NOT a b",
		"SORT l BY w*->f GET # LIMIT 0 5 DESC ALPHA STORE x", "LATENCY HISTOGRAM get", "HELLO 3 SETNAME x", "CLIENT REPLY SKIP", "MSET a", "GETRANGE k -1 -5"} {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		args, ok := resp.SplitWords(line, nil)
		if !ok || len(args) == 0 {
			return
		}
		b := newTestContext(t, nil)
		for _, proto := range []int{2, 3} {
			b.Client.Proto, b.Client.Reply = proto, ReplyOn
			b.Args, b.Out = args, b.Out[:0]
			prepared := b.Prepare(args)
			if prepared.cmd != nil && (prepared.cmd.Group == "cluster" || slices.Contains(notFuzzed, prepared.cmd.Name)) {
				return
			}
			if strings.HasPrefix(strings.ToLower(string(args[0])), "config") {
				return
			}
			if prepared.cmd != nil && prepared.cmd.Flags&Pubsub != 0 {
				return // some commands send several replies
			}
			if b.Run(prepared, len(line)) != Done || b.Client.Reply != ReplyOn || len(b.Out) == 0 {
				continue
			}
			if _, err := resp.Decode(b.Out); err != nil {
				t.Fatalf("the reply to %q is %q: %v", args, b.Out, err)
			}
		}
	})
}

// TestRestoredIdleTime checks that DUMP and RESTORE with IDLETIME preserve a
// key's idle time.
func TestRestoredIdleTime(t *testing.T) {
	b := newTestContext(t, nil)
	b.NowMillis = 1_700_000_000_500
	const payload = `"\x00\x05hello\n\x00cr\xdfve4 \n"`
	b.expect("RESTORE k 0 "+payload+" IDLETIME 1000", "+OK\r\n")
	b.expect("OBJECT IDLETIME k", ":1000\r\n")
	b.expect("GET k", "$5\r\nhello\r\n")
	b.expect("OBJECT IDLETIME k", ":0\r\n")
	b.expect("RESTORE k 0 "+payload+" REPLACE IDLETIME 9223372036854775807", "+OK\r\n")
	b.expect("OBJECT IDLETIME k", fmt.Sprintf(":%d\r\n", store.MaxIdleSeconds))
	b.expect("RESTORE k 0 "+payload+" REPLACE", "+OK\r\n")
	b.expect("OBJECT IDLETIME k", ":0\r\n")
}
