package main

import (
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
)

// TestEverySenderGuardsItsTransactions lets each commit log the value that it has read and replaced. A
// transaction without its WATCH would log a value twice.
func TestEverySenderGuardsItsTransactions(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const checkout = `iteration: [{command: "SET owner first NX"}, WATCH owner, {command: GET owner, save: {old: 1}}, {wait: 2ms},
		{transaction: ["INCR owner:next", "SET owner {number:1-1000000000000}", "RPUSH log {saved:old}"]}]`
	url, _ := startAgents(t, "a", "b")
	for name, flags := range map[string]string{
		"an open loop":   "--rate 1000it",
		"a closed loop":  "--rate 0 -c 4",
		"RESP3":          "--rate 1000it --resp 3",
		"reconnects":     "--rate 1000it --reconnect-every 2",
		"the slow start": "--rate 1000it --allow-data",
		"agents":         "--rate 1000it --agents 2 --join " + url,
	} {
		t.Run(name, func(t *testing.T) {
			addr := peer.Redis7.Start(t, "--maxmemory", "100mb")
			conn := peer.Dial(t, addr)
			if name == "the slow start" {
				conn.Do("SET", "theirs", "1")
			}
			rec := recordOfLine(t, "redis://%s -w %s -n 200it --warmup 0s --timeout 30s --keep --key-prefix t: %s", addr, fileWithLines(t, checkout), flags)
			read := map[string]bool{}
			for _, value := range conn.Value("LRANGE", "t:log", "0", "-1").Elems {
				if read[value.Text] {
					t.Fatalf("two commits have read %s", value.Text)
				}
				read[value.Text] = true
			}
			committed, aborted := outcomeCount(rec, "committed"), outcomeCount(rec, "aborted")
			if committed+aborted != 200 || aborted == 0 || int64(len(read)) != committed+rec.SlowStartRequests/4 {
				t.Errorf("%d commits, %d aborts and %d requests before; the server has %d commits", committed, aborted, rec.SlowStartRequests, len(read))
			}
		})
	}
}

func TestALengthInIterationsIsExact(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const (
		iterations = `{name: short, iteration: [INCR n]}, {name: long, iteration: [INCR n, {pipeline: [GET a, GET b, GET c]}]}`
		plain      = iterations + `, {weight: 3, command: "GET {key}"}`
		dealt      = iterations + `, {weight: 3, command: "GET {key}", popularity: sequential}`
	)
	url, _ := startAgents(t, "a", "b")
	for _, lines := range []string{iterations, plain, dealt} {
		for _, flags := range []string{"--rate 0", "--rate 3000it", "--rate 0 --agents 2 --join " + url, "--rate 9000 --agents 2 --join " + url} {
			addr := startBuiltIn(t)
			rec := recordOfLine(t, "redis://%s -w %s -n 301it --warmup 0s --timeout 30s --keep --key-prefix t: %s", addr, fileWithLines(t, lines), flags)
			if ran := peer.Dial(t, addr).Text("GET", "t:n"); ran != "301" || rec.Totals.Iterations.All.Completed != 301 {
				t.Errorf("%s with %s: the server has seen %s iterations, and the record has %+v", lines, flags, ran, rec.Totals.Iterations.All.Completed)
			}
		}
	}
}

// An iteration of three requests and a plain line have equal weights, so each iteration stands for four requests.
func TestRatesInIterations(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const lines = "name: rates\ncommands: {send: [iteration: [GET a, GET b, GET c], command: GET d]}\n"
	for _, c := range []struct {
		run, flags string
		perSec     float64
	}{
		{"", "--rate 100it -n 20", 400},
		{"", "--rate 100 -n 20", 100},
		{"run: {rate: 100it}", "-n 20", 400},
		{"run: {rate: 100it}", "--rate 100 -n 20", 100},
		{"", "--phase steady,for=200ms,rate=100it", 400},
	} {
		file := filepath.Join(t.TempDir(), "rates.yaml")
		if err := os.WriteFile(file, []byte(lines+c.run), 0o600); err != nil {
			t.Fatal(err)
		}
		rec := recordOfLine(t, "redis://%s -w %s --warmup 0s --timeout 30s %s", startBuiltIn(t), file, c.flags)
		if math.Abs(rec.Config.RatePerSec-c.perSec) > 1e-6 {
			t.Errorf("%q with %s: %g requests a second, want %g", c.run, c.flags, rec.Config.RatePerSec, c.perSec)
		}
	}
}

func TestConnectionsCoverTheWaitsAfterAWatch(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := fileWithLines(t, `iteration: ["WATCH {key:1}", {wait: 100ms}, {transaction: ["INCR {key:1}"]}]`)
	for flags, want := range map[string]int{"--rate 100it": 50, "--rate 900it": 200, "--rate 900it -c 60": 60} {
		if got := recordOfLine(t, "redis://%s -w %s -n 10it --warmup 0s --timeout 30s %s", peer.Redis7.Start(t), file, flags).Config.Connections; got != want {
			t.Errorf("%s: %d connections, want %d", flags, got, want)
		}
	}
}

func TestAClusterRefusesAKeyOfAnotherSlotAfterAWatch(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const watch = `"WATCH {{key:1}}:stock", `
	for steps, want := range map[string]int{
		watch + `"GET price:{n}", {transaction: ["DECR {{key:1}}:stock"]}`:                     exitUsage,
		watch + `{transaction: ["INCR orders"]}`:                                               exitUsage,
		`"GET price:{n}", ` + watch + `{transaction: ["DECR {{key:1}}:stock"]}, "INCR orders"`: exitOK,
	} {
		p := start(t, "run", "--nodes", "2", "--files=false", "--rate", "500it", "-n", "20it", "--migrate", "0", "--warmup", "0s", "--timeout", "30s",
			"-w", fileWithLines(t, "iteration: ["+steps+"]"))
		if code := p.wait(); code != want || strings.Contains(p.stderr.String(), "from WATCH to its transaction") != (want == exitUsage) {
			t.Errorf("%s: exit %d, want %d: %s", steps, code, want, &p.stderr)
		}
	}
}

// TestThePresetOfAShop has the server's counters for a witness.
func TestThePresetOfAShop(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Redis7.Start(t)
	rec := recordOfLine(t, "redis://%s -w shop-checkout --keys 5 -n 1000it --warmup 0s --timeout 30s", addr)
	stats := serverinfo.Parse(peer.Dial(t, addr).Text("INFO", "commandstats"))
	calls := func(command string) int64 { return stats.Subfields("cmdstat_" + command).Int("calls") }
	committed, aborted := outcomeCount(rec, "committed"), outcomeCount(rec, "aborted")
	if calls("decr") != committed || calls("hgetall") != 1000-committed-aborted || aborted == 0 || rec.Totals.Errors > 0 {
		t.Errorf("%d commits, %d aborts and %d errors; the server has %d orders and %d pages", committed, aborted, rec.Totals.Errors, calls("decr"), calls("hgetall"))
	}
}

func TestAUserWhoMayNotEndAWatchIsRefused(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := fileWithLines(t, `iteration: [WATCH k, {command: GET k, outcomes: {found: "{any}"}}, {when: found, transaction: [DECR k]}]`)
	for _, server := range peer.Servers {
		addr := server.Start(t)
		conn := peer.Dial(t, addr)
		for _, command := range []string{"watch", "multi", "exec", "unwatch"} {
			conn.Do("ACL", "SETUSER", "shop", "reset", "on", ">secret", "~*", "+@all", "-"+command)
			p := start(t, "run", "redis://shop:secret@"+addr, "--files=false", "-n", "5it", "--warmup", "0s", "--timeout", "30s", "-w", file)
			if code := p.wait(); code != exitUsage || !strings.Contains(p.stderr.String(), "+"+command) {
				t.Errorf("%s without %s: exit %d: %s", server.Name, command, code, &p.stderr)
			}
		}
	}
}

// Each iteration has one request that counts, and three that come on top.
func TestAnEventAtAShareOfTheRequestsIgnoresConditionalSteps(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := fileWithLines(t, `iteration: [{command: INCR n, outcomes: {counted: "{any}"}}, {when: counted, pipeline: [GET a, GET b, GET c]}]`)
	addr := peer.Redis7.Start(t)
	p := start(t, "run", "redis://"+addr, "--files=false", "-w", file, "-n", "20000", "--rate", "0", "-c", "2", "--warmup", "0s", "--timeout", "30s",
		"--keep", "--key-prefix", "t:", "--event", "at=50% command node=0 run='COPY t:n seen' undo=none")
	p.wait()
	if seen, _ := strconv.Atoi(peer.Dial(t, addr).Text("GET", "seen")); seen < 10000 {
		t.Errorf("the event came after %d of 20,000 iterations: %s", seen, &p.stderr)
	}
}
