package harm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// The keys of the cluster. The keys in the first third of the slots are large,
// so that analyze balance has slots to move.
const (
	fixedPrefix       = "fixed:"
	fixedKeys         = 2400
	largeBytes        = 15_000
	smallBytes        = 500
	elementBytes      = 50
	firstExpiryMillis = 4_000_000_000_000 // in the year 2096
	driftMillis       = 60_000            // MIGRATE sends the time that is left, so an expiry moves by the time on the way
	secondKeys        = 3000              // of database 1; their names are their values
)

// fixed is a key that does not change after fill has written it.
type fixed struct {
	name         string
	write, read  []string
	sorted       bool     // the server may return the elements in any order, so sort them first
	want         []string // the expected reply to the read command
	expiryMillis int64    // the expected reply to PEXPIRETIME
}

// newFixed returns the fixed key number i. The number determines the key's type.
func newFixed(i int) fixed {
	f := fixed{name: fixedPrefix + strconv.Itoa(i), expiryMillis: -1}
	size := smallBytes
	if int(slot.Of([]byte(f.name))) < int(slot.DefaultCount)/3 {
		size = largeBytes
	}
	random := rand.New(rand.NewPCG(uint64(i), 0))
	text := func(j, size int) string { // random letters, which hardly compress
		b := []byte(fmt.Sprintf("%s:%d:", f.name, j))
		for len(b) < size {
			b = append(b, byte('a'+random.IntN(26)))
		}
		return string(b)
	}
	addElements := func(command ...string) {
		f.write = append(command, f.name)
		for j := range size / elementBytes {
			element := text(j, elementBytes)
			if command[0] == "HSET" || command[0] == "ZADD" {
				f.write, f.want = append(f.write, strconv.Itoa(j)), append(f.want, strconv.Itoa(j))
			}
			f.write, f.want = append(f.write, element), append(f.want, element)
		}
	}
	switch i % 10 {
	case 0:
		addElements("HSET")
		f.read, f.sorted = []string{"HGETALL", f.name}, true
	case 1:
		addElements("RPUSH")
		f.read = []string{"LRANGE", f.name, "0", "-1"}
	case 2:
		addElements("SADD")
		f.read, f.sorted = []string{"SMEMBERS", f.name}, true
	case 3:
		addElements("ZADD")
		f.read, f.sorted = []string{"ZRANGE", f.name, "0", "-1", "WITHSCORES"}, true
	default:
		f.want = []string{text(0, size)}
		f.expiryMillis = firstExpiryMillis + int64(i)*2*driftMillis
		f.write = []string{"SET", f.name, f.want[0], "PXAT", strconv.FormatInt(f.expiryMillis, 10)}
		f.read = []string{"GET", f.name}
	}
	if f.sorted {
		slices.Sort(f.want)
	}
	return f
}

// holds reports whether a reply to f.read contains the value that was written.
func (f *fixed) holds(reply resp.Value) bool {
	found := []string{reply.Text}
	if f.want[0] != reply.Text {
		found = trial.Texts(reply)
	}
	if f.sorted {
		slices.Sort(found)
	}
	return slices.Equal(found, f.want)
}

// expiresAs reports whether a reply to PEXPIRETIME has the expiry that was written.
func (f *fixed) expiresAs(reply resp.Value) bool {
	found, _ := reply.Int()
	return max(found-f.expiryMillis, f.expiryMillis-found) < driftMillis
}

// fill writes fixed keys.
func fill(ctx context.Context, s *side, keys []fixed) error {
	client := resp.NewCluster(s.Addrs)
	defer client.Close()
	for _, f := range keys {
		reply, err := client.Ask(ctx, f.name, f.write...)
		if err := errors.Join(err, reply.Err()); err != nil {
			return err
		}
	}
	return nil
}

// fillSecond writes keys to database 1, and returns their names.
func fillSecond(s *side) (names []string, err error) {
	commands := [][]string{{"SELECT", "1"}}
	for i := range secondKeys {
		name := "second:" + strconv.Itoa(i)
		names = append(names, name)
		commands = append(commands, []string{"SET", name, name})
	}
	for _, addr := range s.Addrs {
		if _, err := send(addr, commands...); err != nil { // a server redirects the keys of the others
			return nil, err
		}
	}
	return names, nil
}

// send sends commands to one server, and returns its replies, which may be errors.
func send(addr string, commands ...[]string) ([]resp.Value, error) {
	c, err := resp.Dial(addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	replies := c.Send(commands...)
	return replies, c.Err
}
