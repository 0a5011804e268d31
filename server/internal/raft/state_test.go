package raft

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

func id(i int) string { return fmt.Sprintf("%040x", i) }

func member(i int) Node {
	return Node{ID: id(i), Host: "10.0.0.1", Port: 7000 + i, BusPort: 17000 + i}
}

// apply applies a command that must not be refused.
func apply(t *testing.T, s *State, c Command) (*State, Answer) {
	t.Helper()
	next, a := try(s, c)
	if a.Refusal != nil {
		t.Fatalf("%+v: %v", c, a.Refusal)
	}
	if err := next.check(); err != nil {
		t.Fatal(err)
	}
	return next, a
}

// try applies a command with a new id.
func try(s *State, c Command) (*State, Answer) {
	c.ID, c.Since, c.AtMillis = s.Decisions+1, s.Decisions, int64(s.Decisions)
	return s.Apply(&c)
}

// cluster returns a cluster of n primaries, of which the first has all slots.
func cluster(t *testing.T, n int) *State {
	s := NewState(id(0), slot.MinCount, 15000, member(1))
	for i := 2; i <= n; i++ {
		node := member(i)
		s, _ = apply(t, s, Command{Join: &node})
	}
	return s
}

// take completes all pending moves.
func take(t *testing.T, s *State) *State {
	for len(s.Moves) > 0 {
		m := s.Moves[0]
		s, _ = apply(t, s, Command{Take: &Take{m.Name(), m.Target}})
	}
	return s
}

func TestAllocateMovesSlots(t *testing.T) {
	s := cluster(t, 3)
	wanted := &Allocate{Wanted: []Allocation{{id(2), slot.Range{First: 0, Last: 599}}, {id(3), slot.Range{First: 600, Last: 699}}}}
	s, a := apply(t, s, Command{Allocate: wanted})
	o, _ := s.Operation(a.Operation)
	if o.Slots != 700 || o.State != Running || len(s.Moves) != 3 {
		t.Fatalf("got operation %+v with %d moves; want it running, with 700 slots in 3 moves", o, len(s.Moves))
	}
	if _, again := apply(t, s, Command{Allocate: wanted}); again.Operation != a.Operation {
		t.Errorf("repeating the command returned operation %d, want %d", again.Operation, a.Operation)
	}
	s = take(t, s)
	o, _ = s.Operation(a.Operation)
	if o.State != Done || o.Moved != 700 {
		t.Errorf("got operation %+v; want it done, with 700 slots moved", o)
	}
	for node, want := range map[string]string{id(1): "[700-1023]", id(2): "[0-599]", id(3): "[600-699]"} {
		if got := fmt.Sprint(s.SlotsOf(node)); got != want {
			t.Errorf("node %s has %s, want %s", node, got, want)
		}
	}
	s, a = apply(t, s, Command{Allocate: wanted})
	o, _ = s.Operation(a.Operation)
	if o.State != Done || o.Slots != 0 {
		t.Errorf("repeating a completed allocation gave operation %+v; want it done, with 0 slots", o)
	}
}

func TestRemoveSpreadsSlots(t *testing.T) {
	s := cluster(t, 4)
	s, _ = apply(t, s, Command{Replicate: &Replicate{id(4), id(1)}})
	s, _ = apply(t, s, Command{Allocate: &Allocate{Wanted: []Allocation{{id(2), slot.Range{First: 0, Last: 99}}}}})
	s, a := apply(t, take(t, s), Command{Remove: &Remove{id(1)}})
	if _, early := try(s, Command{Drop: &Drop{id(1)}}); early.Refusal == nil {
		t.Error("Drop succeeded before the node's slots had moved; want a refusal")
	}
	s, _ = apply(t, take(t, s), Command{Drop: &Drop{id(1)}})
	if o, _ := s.Operation(a.Operation); o.State != Done || s.Index(id(1)) >= 0 || !s.WasRemoved(id(1)) {
		t.Fatalf("got operation %+v and node index %d; want the operation done and the node removed", o, s.Index(id(1)))
	}
	if counts := s.Owners.Count(len(s.Nodes)); counts[0] != 512 || counts[1] != 512 {
		t.Errorf("the remaining nodes have %v slots; want 512 for each primary", counts)
	}
	if replica, _ := s.Node(id(4)); replica.Of != id(2) {
		t.Errorf("the removed node's replica follows %q; want node 2", replica.Of)
	}
	node := member(1)
	if _, a := try(s, Command{Join: &node}); a.Refusal == nil {
		t.Error("a removed node was allowed to rejoin; want a refusal")
	}
}

// TestTakeoverFencesMoves checks that the target of a move cannot take slots from
// a primary that has been replaced since the move began.
func TestTakeoverFencesMoves(t *testing.T) {
	s := cluster(t, 3)
	s, _ = apply(t, s, Command{Replicate: &Replicate{id(3), id(1)}})
	s, _ = apply(t, s, Command{Allocate: &Allocate{Wanted: []Allocation{{id(2), slot.Range{First: 5, Last: 6}}}}})
	granted := Command{Take: &Take{s.Moves[0].Name(), id(2)}}
	promote := Command{Promote: &Promote{id(3), id(1)}}
	if _, a := try(s, promote); a.Refusal == nil {
		t.Fatal("Promote replaced a primary that had not failed; want a refusal")
	}
	s, _ = apply(t, s, Command{Mark: &Mark{id(1), true}})
	s, _ = apply(t, s, promote)
	if _, a := try(s, granted); a.Refusal == nil {
		t.Error("a node took slots from a replaced primary")
	}
	s = take(t, s)
	if fmt.Sprint(s.SlotsOf(id(2)), s.SlotsOf(id(3))) != "[5-6] [0-4 7-1023]" {
		t.Errorf("nodes 2 and 3 have slots %v and %v; want [5-6] and [0-4 7-1023]", s.SlotsOf(id(2)), s.SlotsOf(id(3)))
	}
}

func TestGivenUpMoves(t *testing.T) {
	s := cluster(t, 2)
	s, a := apply(t, s, Command{Allocate: &Allocate{Wanted: []Allocation{{id(2), slot.Range{First: 0, Last: 9}}}}})
	for i := range maxTries {
		if len(s.Moves) != 1 {
			t.Fatalf("want exactly one pending move after %d tries", i)
		}
		s, _ = apply(t, s, Command{GiveUp: &GiveUp{Move: s.Moves[0].Name(), Why: "no room"}})
	}
	if o, _ := s.Operation(a.Operation); o.State != Failed || o.Error != "no room" || len(s.Moves) > 0 {
		t.Errorf("got operation %+v with %d moves; want it failed for lack of room, with no moves", o, len(s.Moves))
	}
}

// TestLocalAddresses checks that when one node reports its machine's address,
// all nodes on that machine get the address.
func TestLocalAddresses(t *testing.T) {
	first, second := member(1), member(2)
	first.Host, second.Host = "", "127.0.0.1"
	s := NewState(id(0), slot.MinCount, 15000, first)
	first.Host = "127.0.0.1"
	s, _ = apply(t, s, Command{Readdress: &first})
	s, _ = apply(t, s, Command{Join: &second})
	first.Host = "10.0.0.7"
	s, _ = apply(t, s, Command{Readdress: &first})
	if s.Nodes[0].Host != "10.0.0.7" || s.Nodes[1].Host != "10.0.0.7" {
		t.Errorf("got nodes %+v; want host 10.0.0.7 for both", s.Nodes)
	}
}

// TestEncoding checks the format that nodes store and exchange, which must not
// change.
func TestEncoding(t *testing.T) {
	s := cluster(t, 2)
	s, _ = apply(t, s, Command{Allocate: &Allocate{Wanted: []Allocation{{id(2), slot.Range{First: 0, Last: 9}}}}})
	s.Answers = nil
	const want = "\x01" + `{"id":"#0","pace":{"timeout":15000,"former":15000},"decisions":2,"nodes":[{"id":"#1","host":"10.0.0.1","port":7001,"busPort":17001,"epoch":0},` +
		`{"id":"#2","host":"10.0.0.1","port":7002,"busPort":17002,"epoch":0}],"owners":[[0,1024,0]],` +
		`"moves":[{"id":0,"operation":2,"ranges":[{"First":0,"Last":9}],"source":"#1","target":"#2","try":0,"failed":0}],"nextMove":1,` +
		`"operations":[{"id":2,"kind":"allocate","slots":10,"moved":0,"state":"running","began":1}]}`
	if got := strings.ReplaceAll(string(s.Encode()), strings.Repeat("0", 39), "#"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	later := append([]byte{Format + 1}, s.Encode()[1:]...)
	if _, err := Decode(later); !errors.As(err, new(FormatError)) {
		t.Errorf("decoding a newer format returned %v; want a FormatError", err)
	}
	if _, err := DecodeCommand([]byte("\x01" + `{"id":1,"unheardOf":{}}`)); err == nil {
		t.Error("DecodeCommand accepted an unknown command; want an error")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(NewState(id(0), slot.MinCount, 15000, member(1)).Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := Decode(data)
		if err != nil {
			return
		}
		if again, err := Decode(s.Encode()); err != nil || !bytes.Equal(again.Encode(), s.Encode()) {
			t.Errorf("round trip of %q gave %q, error %v", s.Encode(), again.Encode(), err)
		}
	})
}

// randomCommand returns a random command that is often valid.
func randomCommand(r *rand.Rand, s *State) Command {
	node := func() string { return id(1 + r.IntN(8)) }
	spans := func() slot.Range {
		first := slot.Slot(r.IntN(int(slot.MinCount) + 1))
		return slot.Range{First: first, Last: first + slot.Slot(r.IntN(300))}
	}
	move := func() Move {
		if len(s.Moves) == 0 {
			return Move{}
		}
		return s.Moves[r.IntN(len(s.Moves))]
	}
	m := move()
	switch r.IntN(20) {
	case 0, 1:
		n := member(1 + r.IntN(8))
		return Command{Join: &n}
	case 2, 3:
		return Command{Mark: &Mark{node(), r.IntN(2) == 0}}
	case 4, 5:
		return Command{Replicate: &Replicate{node(), node()}}
	case 6:
		return Command{HandOver: &HandOver{node(), r.IntN(3) == 0}}
	case 7, 8:
		n := s.Nodes[r.IntN(len(s.Nodes))]
		return Command{Promote: &Promote{n.ID, n.Of}}
	case 9:
		if r.IntN(2) == 0 {
			return Command{Drop: &Drop{node()}}
		}
		return Command{Remove: &Remove{node()}}
	case 10:
		return Command{Reassign: &Reassign{node()}}
	case 11, 12, 13:
		return Command{Allocate: &Allocate{Wanted: []Allocation{{node(), spans()}, {node(), spans()}}[:1+r.IntN(2)]}}
	case 14, 15, 16:
		return Command{Take: &Take{m.Name(), m.Target}}
	case 17:
		return Command{GiveUp: &GiveUp{m.Name(), "why", r.IntN(4) == 0}}
	case 18:
		o := Own{Ranges: []slot.Range{spans()}, By: node(), Free: r.IntN(2) == 0}
		if r.IntN(3) > 0 {
			o.Node = node()
		}
		return Command{Own: &o}
	}
	h := Shift{Slot: slot.Slot(r.IntN(5)), Node: node(), Out: r.IntN(2) == 0}
	if r.IntN(3) > 0 {
		h.Peer = node()
	}
	return Command{Shift: &h}
}

// TestRandomCommands applies many random commands. After each, it checks that
// the state is consistent, and that refused and repeated commands change
// nothing. It also applies the commands to a decoded copy of the state, which
// must stay equal.
func TestRandomCommands(t *testing.T) {
	testkit.Long(t)
	accepted := map[string]int{}
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		s := NewState(id(0), slot.MinCount, 15000, member(1))
		before := s.Encode()
		for step := range 150 {
			c := randomCommand(r, s)
			c.ID, c.Since, c.AtMillis = r.Uint64(), s.Decisions, int64(step)
			copied, err := Decode(before)
			if err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
			read, err := DecodeCommand(c.Encode())
			if err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
			next, a := s.Apply(&c)
			other, same := copied.Apply(read)
			after := next.Encode()
			switch err := next.check(); {
			case err != nil:
				t.Fatalf("seed %d, step %d: after %s: %v", seed, step, c.Encode()[1:], err)
			case !bytes.Equal(before, s.Encode()):
				t.Fatalf("seed %d, step %d: %s modified the state it was applied to", seed, step, c.Encode()[1:])
			case !bytes.Equal(after, other.Encode()) || !reflect.DeepEqual(a, same):
				t.Fatalf("seed %d, step %d: the state and its decoded copy differ after %s", seed, step, c.Encode()[1:])
			}
			if again, answer := next.Apply(read); again != next || !reflect.DeepEqual(answer, a) {
				t.Fatalf("seed %d, step %d: applying %s a second time changed the state or the answer", seed, step, c.Encode()[1:])
			}
			if a.Refusal == nil {
				accepted[kindOfCommand(&c)]++
			}
			s, before = next, after
		}
	}
	for _, order := range []string{"Join", "Mark", "Replicate", "HandOver", "Promote", "Remove", "Drop", "Reassign", "Allocate", "Take", "GiveUp", "Own", "Shift"} {
		if accepted[order] < 5 {
			t.Errorf("only %d commands of kind %s were accepted; want at least 5", accepted[order], order)
		}
	}
}

// kindOfCommand returns the kind of a command, which is the name of its non-nil
// field.
func kindOfCommand(c *Command) string {
	v := reflect.ValueOf(*c)
	for i := range v.NumField() {
		if f := v.Field(i); f.Kind() == reflect.Pointer && !f.IsNil() {
			return v.Type().Field(i).Name
		}
	}
	return ""
}
