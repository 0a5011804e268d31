package nodeidentity

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

const (
	addrA = "10.0.0.1:6379"
	addrB = "10.0.0.2:6379"
	keyA  = "b" // in slot 3300
	keyB  = "a" // in slot 15495
)

func twoNodes() *Roster {
	return Of(slot.Even(slot.DefaultCount, []slot.Node{{ID: "aa", Host: "10.0.0.1", Port: 6379}, {ID: "bb", Host: "10.0.0.2", Port: 6379}}))
}

// server is what answers on a connection that is meant for node B. A text that begins
// with "-" is an error reply.
type server struct {
	id, myself, exists string
	keys               []string
	view               string // replaces the view of the two nodes
	trips              int
}

func (s *server) ask(commands ...[]string) (replies []resp.Value, _ error) {
	s.trips++
	text := func(text string) resp.Value {
		if refusal, is := strings.CutPrefix(text, "-"); is {
			return resp.Value{Kind: resp.Error, Text: refusal}
		}
		return resp.Value{Kind: resp.Bulk, Text: text}
	}
	view := fmt.Sprintf("aa %s@1 master - 0 0 1 connected 0-8191\nbb %s@1 master - 0 0 2 connected 8192-16383\n", addrA, addrB)
	if s.myself != "" {
		view = strings.Replace(view, s.myself+"@1 ", s.myself+"@1 myself,", 1)
	}
	if s.view != "" {
		view = s.view
	}
	for _, words := range commands {
		switch {
		case words[0] == "SCAN":
			var keys resp.Value
			for _, key := range s.keys {
				keys.Elems = append(keys.Elems, text(key))
			}
			replies = append(replies, resp.Value{Elems: []resp.Value{text("0"), keys}})
		case words[0] == "EXISTS" && s.exists == "":
			replies = append(replies, resp.Value{Kind: resp.Int, Text: "0"})
		case words[0] == "EXISTS":
			replies = append(replies, text(s.exists))
		case words[0] == "DFLYCLUSTER":
			replies = append(replies, text("-ERR unknown command"))
		case words[1] == "MYID":
			replies = append(replies, text(s.id))
		default:
			replies = append(replies, text(view))
		}
	}
	return replies, nil
}

func TestProve(t *testing.T) {
	const hidden = "-NOPERM"
	const right = "the right node"
	importing := fmt.Sprintf("aa %s@1 master - 0 0 1 connected 0-8191\nbb %s@1 myself,master - 0 0 2 connected 8192-16383 [3300-<-aa]\n",
		addrA, addrB)
	for name, test := range map[string]struct {
		server
		reached string
	}{
		"its own id":                 {server{id: "bb"}, right},
		"the id of another node":     {server{id: "aa"}, addrA},
		"a node of another cluster":  {server{id: "cc", view: "cc " + addrB + "@1 myself,master - 0 0 1 connected 0-16383\n"}, ""},
		"a server outside a cluster": {server{id: hidden, view: "-ERR This instance has cluster support disabled"}, ""},
		"a made-up id":               {server{id: "cc", keys: []string{keyB}}, right},
		"its own keys":               {server{id: hidden, keys: []string{keyB}, myself: addrA}, right},
		"its own keys and leftovers": {server{id: hidden, keys: []string{keyA, keyB}}, right},
		"keys that it imports":       {server{id: hidden, keys: []string{keyA}, view: importing}, right},
		"the keys of another node":   {server{id: hidden, keys: []string{keyA}, myself: addrB}, addrA},
		"no keys":                    {server{id: hidden}, right},
		"no keys, and a redirect":    {server{id: hidden, exists: "-MOVED 9000 " + addrB}, ""},
		"the keys of its primary":    {server{id: hidden, keys: []string{keyB}, exists: "-MOVED 9000 " + addrB}, ""},
		"a slot that has moved away": {server{id: hidden, exists: "-MOVED 9000 " + addrA, myself: addrB}, right},
		"only the flag myself":       {server{id: hidden, exists: hidden, myself: addrA}, addrA},
	} {
		err := twoNodes().Expect(addrB, "127.0.0.1:7002").Prove(test.ask)
		wrong, isWrong := errors.AsType[WrongNode](err)
		if isWrong == (test.reached == right) || (isWrong && wrong.Reached != test.reached) || (!isWrong && err != nil) {
			t.Errorf("%s: got %v, want %q to be reached", name, err, test.reached)
		}
	}
}

func TestProofTakesOneRoundTrip(t *testing.T) {
	for id, first := range map[string]int{"bb": 1, "-NOPERM": 2} {
		expected := twoNodes().Expect(addrB, addrB)
		for _, want := range []int{first, 1, 1} {
			s := server{id: id}
			if err := expected.Prove(s.ask); err != nil || s.trips != want {
				t.Errorf("id %s: %d round trips and %v, want %d", id, s.trips, err, want)
			}
		}
	}
}

func TestExpectationFollowsTheCluster(t *testing.T) {
	r := twoNodes()
	expected := r.Expect(addrB, addrB)
	replaced := Member{Node: slot.Node{ID: "cc", Host: "10.0.0.2", Port: 6379}}
	r.Learn([]Member{replaced}, "")
	if expected.CheckID("bb") == nil || expected.CheckID("cc") != nil {
		t.Error("the node that has got the address is not the expected one")
	}
	r.Learn([]Member{replaced, {Node: slot.Node{ID: "dd", Host: "10.0.0.2", Port: 6379}}}, "")
	if expected.HasID() {
		t.Error("one id is expected at an address that two servers announce")
	}
}

func TestLoadFollowsAReplacedNode(t *testing.T) {
	for _, test := range []struct {
		dialed, before, id string
		accepted           bool
	}{
		{addrB, "bb", "cc", true},
		{addrB, "bb", "aa", false},
		{addrB, "cc", "cc", false},
		{"127.0.0.1:7002", "bb", "cc", false},
	} {
		expected := twoNodes().Expect(addrB, test.dialed)
		_ = expected.CheckID(test.before)
		if err := expected.CheckID(test.id); (err == nil) != test.accepted {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestOnlyALoneServerVouchesForItsNewID(t *testing.T) {
	first := &server{id: "bb"}
	restarted := &server{id: "cc", view: "cc " + addrB + "@1 myself,master - 0 0 1 connected 0-16383\n"}
	lone := New([]Member{{Node: slot.Node{ID: "bb", Host: "10.0.0.2", Port: 6379}}}).Expect(addrB, "127.0.0.1:7002")
	if lone.Prove(restarted.ask) == nil {
		t.Error("the first connection accepts another server")
	}
	if err := errors.Join(lone.Prove(first.ask), lone.Prove(restarted.ask), lone.CheckID("cc")); err != nil {
		t.Errorf("after a restart: %v", err)
	}
	second := twoNodes().Expect(addrB, addrB)
	if second.Prove(first.ask) != nil || second.Prove(restarted.ask) == nil {
		t.Error("one of two nodes vouches for itself")
	}
}
