package staging

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/slot"
)

// The cluster's keys. The reports are large, and all on the first primary, so that memory is skewed.
const (
	pages    = 400
	profiles = 100
	reports  = 12
	sessions = 50
	carts    = 10 // of two keys each

	// Keys is the number of keys in a staging cluster. Its application adds none.
	Keys = pages + profiles + reports + sessions + 2*carts
)

// AppPrefix begins the keys that the application writes. Each holds a number that only grows.
const AppPrefix = "app:"

// firstValue is so large that an application's key keeps its size, and is no shared integer.
const firstValue = 1_000_000

func page(i int) string    { return fmt.Sprint("page:", i%pages) }
func session(i int) string { return fmt.Sprint(AppPrefix, "session:", i%sessions) }

// Cart returns the two keys of a hash tag, which the application always names together.
func Cart(i int) []string {
	tag := fmt.Sprintf("%s{cart%d}:", AppPrefix, i%carts)
	return []string{tag + "items", tag + "total"}
}

func appKeys() (keys []string) {
	for i := range sessions {
		keys = append(keys, session(i))
	}
	for i := range carts {
		keys = append(keys, Cart(i)...)
	}
	return keys
}

// shardOf returns the primary that has a key at the start.
func shardOf(key string, primaries int) int {
	return int(slot.Of([]byte(key))) * primaries / int(slot.DefaultCount)
}

// pagesOn returns the first pages on one of three primaries.
func pagesOn(shard, count int) (keys []string) {
	for i := 0; len(keys) < count; i++ {
		if shardOf(page(i), 3) == shard {
			keys = append(keys, page(i))
		}
	}
	return keys
}

// contents returns the commands that create the keys.
func contents() (commands [][]string) {
	for i := 0; len(commands) < reports; i++ {
		if key := fmt.Sprint("report:", i); shardOf(key, 3) == 0 {
			commands = append(commands, []string{"SET", key, strings.Repeat("r", 20_000)})
		}
	}
	for i := range pages {
		commands = append(commands, []string{"SET", page(i), strings.Repeat("p", 100+i), "EX", "50000"})
	}
	for i := range profiles {
		commands = append(commands, []string{"HSET", fmt.Sprint("profile:", i), "name", fmt.Sprint("customer ", i), "visits", strconv.Itoa(i)})
	}
	for _, key := range appKeys() {
		commands = append(commands, []string{"SET", key, strconv.Itoa(firstValue)})
	}
	return commands
}

// fill writes the keys, and waits until the replicas have them.
func (c *Cluster) fill() {
	for i, node := range c.Primaries() {
		own := slices.DeleteFunc(contents(), func(command []string) bool { return shardOf(command[1], c.primaries) != i })
		node.Send(own...)
		for _, command := range own {
			if reply := node.Receive(); reply[0] == '-' {
				c.t.Fatalf("%.40q: %s", command, reply)
			}
		}
	}
	for i, replica := range c.Nodes[c.primaries:] {
		replica.Await(string(c.Nodes[i].Do("DBSIZE")), "DBSIZE")
	}
}
