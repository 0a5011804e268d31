package node

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/persist"
	"slotbench/server/internal/store"
)

// TestSavedTransactionsAreWhole transfers amounts between accounts while
// snapshots are being saved. Each transfer is a transaction or a script, and
// changes two slots. In every snapshot file, the sum of all accounts must be
// the same.
func TestSavedTransactionsAreWhole(t *testing.T) {
	dir := t.TempDir()
	addr := startNode(t, func(c *server.Config) { c.Dir, c.Loops = dir, 2 })
	const clients, begin = 3, 1000
	accounts, saves := fewer(2000), max(2, fewer(5))
	account := func(i int) string { return "account:" + strconv.Itoa(i) }
	admin := peer.Dial(t, addr)
	for i := range accounts {
		admin.Do("SET", account(i), strconv.Itoa(begin))
	}
	conns := make([]*peer.Conn, clients)
	for i := range conns {
		conns[i] = peer.Dial(t, addr)
	}
	done := make(chan struct{})
	var moving sync.WaitGroup
	for i, c := range conns {
		random := rand.New(rand.NewPCG(1, uint64(i)))
		moving.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				from, to, amount := account(random.IntN(accounts)), account(random.IntN(accounts)), strconv.Itoa(random.IntN(100))
				if random.IntN(4) == 0 {
					c.Do("EVAL", "redis.call('DECRBY', KEYS[1], ARGV[1]) redis.call('INCRBY', KEYS[2], ARGV[1])", "2", from, to, amount)
					continue
				}
				c.Send([]string{"MULTI"}, []string{"DECRBY", from, amount}, []string{"INCRBY", to, amount}, []string{"EXEC"})
				for range 4 {
					c.Receive()
				}
			}
		})
	}
	before := ""
	for range saves {
		admin.Text("SAVE")
		sum, all := sumOf(t, filepath.Join(dir, "dump.rdb"), int64(accounts))
		if sum != accounts*begin {
			t.Errorf("the accounts sum to %d, want %d", sum, accounts*begin)
		}
		if all == before {
			t.Error("two consecutive snapshots are identical; want transfers between them")
		}
		before = all
	}
	close(done)
	moving.Wait()
}

// sumOf loads a snapshot file whose values are numbers. It returns their sum,
// and a string that lists all keys and values.
func sumOf(t *testing.T, name string, keys int64) (sum int, all string) {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	st := store.NewArena(slot.DefaultCount, 1)
	config := server.DefaultConfig(1)
	loaded, err := persist.Load(t.Context(), file, persist.LoadOptions{Store: st, Limits: &config.Limits, NowMillis: nowMillis})
	if err != nil || loaded.Keys != keys {
		t.Fatalf("loaded %d keys, error %v; want %d keys", loaded.Keys, err, keys)
	}
	store.Scan(st, 0, nowMillis(), int(keys), func(key []byte, e store.Entry) {
		n, _ := strconv.Atoi(string(e.Value))
		sum += n
		all += fmt.Sprintf("%s=%d ", key, n)
	})
	return sum, all
}
