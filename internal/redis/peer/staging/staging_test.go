package staging

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestWitnessesSeePlantedHarm harms a cluster in the ways that a command must not.
func TestWitnessesSeePlantedHarm(t *testing.T) {
	testkit.LongButRaced(t)
	c := Start(t, Options{})
	before := c.State()
	owner := func(key string) *peer.Conn { return c.Nodes[shardOf(key, 3)] }

	owner(Cart(0)[0]).Text("DECR", Cart(0)[0])
	owner(page(1)).Text("PERSIST", page(1))
	owner(page(2)).Text("DEL", page(2))
	owner("stray").Text("SET", "stray", "1")
	c.Nodes[0].Text("CLUSTER", "SETSLOT", "0", "MIGRATING", c.Nodes[1].Text("CLUSTER", "MYID"))
	c.Nodes[4].Text("CONFIG", "SET", "hz", "11")
	owner(Cart(1)[0]).Text("ACL", "SETUSER", "default", "-mget")
	c.App.AwaitRounds(carts)

	account := c.App.Stop()
	if len(account.Lost) != 1 || len(account.Errors) != 1 || account.Errors["NOPERM"] == 0 {
		t.Errorf("got %+v, want one lost write, and only NOPERM", account)
	}
	if scripts := Calls(c.Primaries(), "eval"); int64(account.Writes) != 3*scripts || scripts != c.App.Rounds() {
		t.Errorf("%d writes in %d rounds, and the servers ran %d scripts", account.Writes, c.App.Rounds(), scripts)
	}
	if reads := Calls(c.Nodes[3:], "get"); reads != c.App.Rounds() {
		t.Errorf("the replicas served %d reads in %d rounds", reads, c.App.Rounds())
	}
	want := []string{"key page:1 ", "key page:2 ", "key stray ", "open 0 ", "setting 4 hz "}
	if got := before.Changes(c.State()); !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("the changes are %q, want those of %q", got, want)
	}
}
