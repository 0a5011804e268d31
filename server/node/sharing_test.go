package node

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server"
	"slotbench/server/node/testdata/counted"
)

// Each loop has one connection, so each pipeline is one round of a loop.
const (
	sharingLoops    = 32
	sharingPipeline = 16
	sharingAttempts = 10
	sharingRounds   = 8
	sharingRequests = sharingLoops * sharingPipeline * sharingRounds

	sharedFrom  = sharingLoops / 4 // a mutex is shared if this many loops use it
	sharedLimit = 10.0             // acquisitions of all shared mutexes for 1,000 requests
	oneARound   = 1000.0 / sharingPipeline

	// For the estimate of the cores at which a mutex saturates: the CPU time of a
	// SET at this pipeline, and the time to fetch a cache line from another core.
	requestNanos  = 600
	transferNanos = 100
)

// sharingArgs holds the server's options. Counting and 32 loops on few cores
// make requests so slow that the slow log would record them.
var sharingArgs = []string{
	"--io-threads", strconv.Itoa(sharingLoops), "--io-threads-always-active", "yes", "--slowlog-log-slower-than", "1000000000",
}

// sharingCommands holds the requests whose locks are counted. N is a number.
var sharingCommands = map[string]string{
	"GET":    "GET string:N",
	"SET":    "SET string:N value",
	"HSET":   "HSET hash:N field N",
	"script": `EVAL "return redis.call('INCR', KEYS[1])" 1 counter:N`,
}

// sharingCondition is a state of the server in which the locks are counted.
type sharingCondition struct {
	name    string
	args    []string
	prepare func(t *testing.T, addr string)
	renew   func(c *client) // called before each count; may be nil
	beside  string          // every second request; U is a number that is new each time
	witness string          // a field of INFO that must grow meanwhile
	more    float64         // acquisitions for 1,000 requests that are allowed beyond sharedLimit
	planted bool            // the limit must be exceeded
}

var sharingConditions = []sharingCondition{
	{name: "plain"},
	{name: "migration", prepare: holdKeyInFlight},
	{name: "expiry", beside: "SET due:N value PX 1", witness: "expired_keys"},
	{
		name: "eviction", prepare: fillCache,
		renew:  func(c *client) { limitMemory(c, 97) }, // a garbage collection may free more than the load writes
		beside: "SET cached:U " + strings.Repeat("v", 500), witness: "evicted_keys",
	},
	{
		name: "replica and file", args: []string{"--appendonly", "yes", "--repl-diskless-sync-delay", "0"}, prepare: attachReplica,
		beside: "SET written:N value", witness: "master_repl_offset", more: oneARound,
	},
	{name: "slow log of everything", args: []string{"--slowlog-log-slower-than", "0"}, planted: true},
}

// TestLoopsShareNoLock counts how often 32 event loops take mutexes that they
// share. With -v it prints each, with an estimate of the number of cores at
// which it would always be held: a request's time over its time under that mutex.
//
// The mutexes of the slots and of the allocators are judged apart, since there
// are at least as many of them as loops: the load must spread over them.
func TestLoopsShareNoLock(t *testing.T) {
	testkit.Long(t)
	binary, declarations := buildCounted(t)
	for _, condition := range sharingConditions {
		t.Run(condition.name, func(t *testing.T) {
			s := startCounted(t, binary, slices.Concat(sharingArgs, condition.args)...)
			dialLoaded(t, s.addr)
			if condition.prepare != nil {
				condition.prepare(t, s.addr)
			}
			load := &sharingLoad{t: t, beside: condition.beside}
			for range sharingLoops {
				load.clients = append(load.clients, dial(t, s.addr))
			}
			for _, name := range slices.Sorted(maps.Keys(sharingCommands)) {
				load.run(sharingCommands[name]) // creates keys, scripts and buffers
				uses := countWitnessed(t, s, condition, load, sharingCommands[name])
				shared := judgeSharing(t, name, uses, declarations)
				if limit := sharedLimit + condition.more; shared >= limit != condition.planted {
					t.Errorf("%s: %.1f acquisitions of shared mutexes for 1,000 requests; the limit is %.1f", name, shared, limit)
				}
			}
		})
	}
}

// countWitnessed counts the locks during a load in which the condition's witness
// has grown. A garbage collection can end the evictions for a while, so it makes
// several attempts.
func countWitnessed(t *testing.T, s countedServer, condition sharingCondition, load *sharingLoad, command string) []counted.Use {
	for range sharingAttempts {
		if condition.renew != nil {
			condition.renew(load.clients[0])
		}
		before := load.figure(condition.witness)
		uses := s.count(t, func() { load.run(command) })
		if condition.witness == "" || load.figure(condition.witness) > before {
			return uses
		}
	}
	t.Fatalf("%s: %s has not grown", command, condition.witness)
	return nil
}

// judgeSharing returns the acquisitions of shared mutexes for 1,000 requests.
func judgeSharing(t *testing.T, command string, uses []counted.Use, declarations []string) (shared float64) {
	byPlace := make(map[string][]counted.Use)
	for _, u := range uses {
		if u.Goroutines >= sharedFrom {
			byPlace[declarations[u.Declaration]] = append(byPlace[declarations[u.Declaration]], u)
		}
	}
	for _, place := range slices.Sorted(maps.Keys(byPlace)) {
		var sum counted.Use
		busiest := 0
		for _, u := range byPlace[place] {
			sum.Locked += u.Locked
			sum.HeldNanos = append(sum.HeldNanos, u.HeldNanos...)
			busiest = max(busiest, u.Locked)
		}
		all, most := 1000*float64(sum.Locked)/sharingRequests, 1000*float64(busiest)/sharingRequests
		held := lists.Median(append(sum.HeldNanos, 0)) // unlike the mean, it ignores threads that lost their processor
		cores := (1000*requestNanos + all*(held+transferNanos)) / (most * (held + transferNanos))
		t.Logf("%-6s %-24s %7.1f for 1,000 requests, %6.1f on the busiest of %4d; held %5.0f ns; saturates at %6.0f cores",
			command, place, all, most, len(byPlace[place]), held, cores)
		switch file, _, _ := strings.Cut(place, ":"); {
		case file != "internal/store/table.go" && file != "internal/store/shard.go":
			shared += all
		case most > sharedLimit+2*all/sharingLoops:
			t.Errorf("%s: one mutex of %s has %.1f of their %.1f acquisitions for 1,000 requests", command, place, most, all)
		}
	}
	t.Logf("%-6s shared in all: %.1f", command, shared)
	return shared
}

// sharingLoad sends pipelines on a connection for each loop.
type sharingLoad struct {
	t       *testing.T
	clients []*client
	beside  string
	sent    int
}

func (l *sharingLoad) run(command string) {
	var sending sync.WaitGroup
	for i, c := range l.clients {
		first := i * sharingRounds * sharingPipeline
		sending.Go(func() {
			for round := range sharingRounds {
				if err := l.exchange(c, command, first+round*sharingPipeline); err != nil {
					l.t.Errorf("%s: %v", command, err)
					return
				}
			}
		})
	}
	sending.Wait()
	l.sent += sharingRequests
}

// exchange sends one pipeline, whose requests have the numbers from first on.
func (l *sharingLoad) exchange(c *client, command string, first int) error {
	var frames []byte
	for n := first; n < first+sharingPipeline; n++ {
		line := command
		if l.beside != "" && n%2 == 1 {
			line = l.beside
		}
		line = strings.NewReplacer(":N", fmt.Sprint(":", n), " N", fmt.Sprint(" ", l.sent), ":U", fmt.Sprint(":", l.sent+n)).Replace(line)
		words, _ := resp.SplitWords([]byte(line), nil)
		frames = resp.AppendCommand(frames, words...)
	}
	_, err := c.conn.Write(frames)
	for i := 0; i < sharingPipeline && err == nil; i++ {
		var reply resp.Reply
		if reply, err = c.conn.Next(); err == nil && reply.IsError() {
			err = fmt.Errorf("the reply is %q", reply.Raw)
		}
	}
	return err
}

// figure returns a field of INFO, or 0 if name is "".
func (l *sharingLoad) figure(name string) int {
	if name == "" {
		return 0
	}
	return infoField(l.t, l.clients[0], name)
}

// holdKeyInFlight begins a MIGRATE to a target that never answers.
func holdKeyInFlight(t *testing.T, addr string) {
	target, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	host, port, _ := net.SplitHostPort(target.Addr().String())
	c := peer.Dial(t, addr)
	c.Do("SET", "flying", "value")
	c.Send([]string{"MIGRATE", host, port, "flying", "0", "3600000"})
	link, err := target.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { link.Close() })
	if _, err := link.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
}

// fillCache stores far more bytes than Lua states and the counts will take.
func fillCache(t *testing.T, addr string) {
	dial(t, addr).expect("DEBUG POPULATE 20000 old 8000", "+OK\r\n")
}

// limitMemory makes a percentage of the memory in use the limit, beyond which keys are evicted.
func limitMemory(c *client, percent int) {
	limit := infoField(c.t, c, "used_memory") * percent / 100
	c.expect(fmt.Sprint("CONFIG SET maxmemory-policy allkeys-lru maxmemory ", limit), "+OK\r\n")
}

func attachReplica(t *testing.T, addr string) {
	peer.Dial(t, startReplica(t, addr, func(*server.Config) {})).Await(linked, "INFO", "replication")
}
