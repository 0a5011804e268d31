package staging

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// roundPause lies between two rounds of six requests, which gives about 140 requests a second.
const roundPause = 40 * time.Millisecond

const checkout = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[2])}"

// Account is what an application has seen.
type Account struct {
	Writes int            // that were acknowledged
	Errors map[string]int // by their first word, such as TRYAGAIN
	Lost   []string       // describes each acknowledged write that a later request did not find
}

// Application is connected directly to the servers. It sends GET, SET, MGET under a hash tag,
// transactions, a script and reads from replicas. It reads each value before it replaces it, so
// that no later write hides a lost one.
type Application struct {
	t      testing.TB
	end    func()
	rounds atomic.Int64
	hot    atomic.Bool

	// Only the application's goroutine uses these, until it has ended.
	primaries, replicas client
	acknowledged        map[string]int64
	account             Account
}

// startApplication starts the application on primaries and as many replicas.
func startApplication(t testing.TB, addrs []string, isCluster bool) *Application {
	shards := len(addrs) / 2
	sent := make([]atomic.Int64, shards)
	a := &Application{
		t:            t,
		primaries:    client{addrs: addrs[:shards], sent: sent, conns: map[string]*resp.Client{}},
		replicas:     client{addrs: addrs[shards:], sent: sent, conns: map[string]*resp.Client{}, readOnly: isCluster},
		acknowledged: map[string]int64{},
		account:      Account{Errors: map[string]int{}},
	}
	for _, key := range appKeys() {
		a.acknowledged[key] = firstValue
	}
	a.end = peer.Run(t, a.run)
	a.AwaitRounds(carts)
	return a
}

// Rounds returns how often the application has sent each of its kinds of requests.
func (a *Application) Rounds() int64 { return a.rounds.Load() }

// Requests returns how many commands, scripts and transactions the application has sent to each
// shard, by the owners at the start.
func (a *Application) Requests() (byShard []int64) {
	for i := range a.primaries.sent {
		byShard = append(byShard, a.primaries.sent[i].Load())
	}
	return byShard
}

// AddHotSpots makes the requests lopsided. Each round then also sends one MGET of many keys to
// the first primary, and many reads to the last replica.
func (a *Application) AddHotSpots() {
	a.hot.Store(true)
	a.AwaitRounds(1)
}

// AwaitRounds waits until the application has begun and ended n more rounds.
func (a *Application) AwaitRounds(n int64) {
	a.t.Helper()
	last := a.Rounds() + n
	testkit.Until(a.t, "the application goes on", func() bool { return a.Rounds() > last })
}

// Stop has the application read all its keys once more, and end. It may be called again.
func (a *Application) Stop() Account {
	a.end()
	return a.account
}

func (a *Application) run(ctx context.Context) error {
	defer a.primaries.close()
	defer a.replicas.close()
	for i := 0; await.Pause(ctx, roundPause) == nil; i++ {
		a.round(i)
		if a.hot.Load() {
			a.hotSpots()
		}
		a.rounds.Add(1)
	}
	for _, key := range appKeys() {
		a.request([]string{key}, 0, []string{"GET", key})
	}
	return nil
}

func (a *Application) round(i int) {
	if key := session(i); a.request([]string{key}, 0, []string{"GET", key}) {
		next := a.acknowledged[key] + 1
		if _, err := a.primaries.do(key, []string{"SET", key, strconv.FormatInt(next, 10)}); a.succeeded(err) {
			a.acknowledged[key] = next
			a.account.Writes++
		}
	}
	cart := Cart(i)
	a.request(cart, 0, []string{"MGET", cart[0], cart[1]})
	a.request(cart, 1, []string{"MULTI"}, []string{"INCR", cart[0]}, []string{"INCR", cart[1]}, []string{"EXEC"})
	a.request(cart, 1, []string{"EVAL", checkout, "2", cart[0], cart[1]})

	// The value proves nothing: a replica reports a key as missing once it has left an open slot.
	_, err := a.replicas.do(page(i), []string{"GET", page(i)})
	a.succeeded(err)
}

func (a *Application) hotSpots() {
	const keys, reads = 20, 10
	wide := pagesOn(0, 1)
	_, err := a.primaries.do(wide[0], append([]string{"MGET"}, slices.Repeat(wide, keys)...))
	a.succeeded(err)
	for _, key := range pagesOn(2, reads) {
		_, err := a.replicas.do(key, []string{"GET", key})
		a.succeeded(err)
	}
}

// request sends commands that add 0 or 1 to some keys and return their values. It reports whether
// they succeeded.
func (a *Application) request(keys []string, added int64, commands ...[]string) bool {
	reply, err := a.primaries.do(keys[0], commands...)
	if !a.succeeded(err) {
		return false
	}
	a.account.Writes += int(added)
	values := reply.Elems
	if values == nil {
		values = []resp.Value{reply}
	}
	for i, value := range values {
		got, _ := value.Int()
		if want := a.acknowledged[keys[i]] + added; got < want { // it is larger if a write ran, and its reply was lost
			a.account.Lost = append(a.account.Lost, fmt.Sprintf("%s is %q, want %d", keys[i], value.Text, want))
		}
		a.acknowledged[keys[i]] = got
	}
	return true
}

// succeeded counts an error, and reports whether there was none.
func (a *Application) succeeded(err error) bool {
	if err != nil {
		kind, _, _ := strings.Cut(err.Error(), " ")
		a.account.Errors[kind]++
	}
	return err == nil
}
