package nodes

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// knowledge is what one of two primaries, a and b, knows of slot 7.
type knowledge struct {
	owner string // "a", "b" or ""
	open  bool
	keys  int64
}

func (k knowledge) side(self, peer string, epoch uint64) side {
	view := clusternodes.View{Myself: self, Open: map[slot.Slot]string{}, Statuses: map[string]clusternodes.Status{self: {Epoch: epoch}}}
	for _, id := range []string{"a", "b"} {
		p := clusternodes.Primary{Node: slot.Node{ID: id}}
		if id == k.owner {
			p.Owned = []slot.Range{{First: 7, Last: 7}}
		}
		view.Primaries = append(view.Primaries, p)
	}
	if k.open {
		view.Open[7] = peer
	}
	return side{view: view, keys: k.keys}
}

// TestRemediesEnd begins in every state of two nodes in which one claims the slot,
// and applies the remedies. They must end with all keys on the one owner.
func TestRemediesEnd(t *testing.T) {
	var all []knowledge
	for _, owner := range []string{"a", "b", ""} {
		all = append(all, knowledge{owner, false, 0}, knowledge{owner, true, 0}, knowledge{owner, false, 1}, knowledge{owner, true, 1})
	}
	for _, a := range all {
		for _, b := range all {
			for _, epochOfB := range []uint64{1, 3} {
				if err := applyRemedies(a, b, epochOfB); err != nil {
					t.Errorf("a knows %+v, b knows %+v at epoch %d: %v", a, b, epochOfB, err)
				}
			}
		}
	}
}

func applyRemedies(a, b knowledge, epochOfB uint64) error {
	keys := a.keys + b.keys
	of := map[string]*knowledge{"a": &a, "b": &b}
	for range maxRemedies {
		next, ownerSide, otherSide := nextRemedy(7, a.side("a", "b", 2), b.side("b", "a", epochOfB))
		owner, other := of[ownerSide.id()], of[otherSide.id()]
		switch next {
		case findOwner:
			if a.owner == "a" || b.owner == "b" {
				return errors.New("looks for an owner although there is one")
			}
			return nil
		case awaitGossip:
			if a.owner != "a" || b.owner != "b" {
				return errors.New("waits although the two do not both claim the slot")
			}
			return nil
		case tellOther:
			if other.owner == otherSide.id() && other.keys > 0 {
				return errors.New("takes the slot from a node that has keys of it")
			}
			other.owner = ownerSide.id()
		case finishMove:
			*other = knowledge{owner: otherSide.id(), keys: other.keys + owner.keys}
			*owner = knowledge{owner: otherSide.id()}
		case closeOther:
			other.open = false
		case closeOwner:
			if other.open {
				return errors.New("closes the owner while keys can still arrive at the other side")
			}
			owner.open = false
		case ended:
			if want := (knowledge{owner: ownerSide.id(), keys: keys}); *owner != want || *other != (knowledge{owner: want.owner}) {
				return fmt.Errorf("ends with %+v and %+v", a, b)
			}
			return nil
		default:
			return fmt.Errorf("remedy %d", next)
		}
	}
	return errors.New("does not end")
}

// TestThirdNode tests a move of slot 7 from a to b. In some cases another program
// moves the slot to c.
func TestThirdNode(t *testing.T) {
	for _, row := range []struct{ open, third, want string }{
		{"[7->-b]", "master", ""},
		{"[7->-c]", "master", "c"},
		{"[7->-c]", "master,fail", ""}, // b has replaced c
		{"[7->-c]", "slave", ""},       // c works again, as a replica of b
		{"", "master", ""},
	} {
		view, err := clusternodes.ParseView(fmt.Sprintf("a 127.0.0.1:1@1 myself,master - 0 0 1 connected 0-100 %s\n"+
			"b 127.0.0.1:2@2 master - 0 0 2 connected 101-16383\nc 127.0.0.1:3@3 %s - 0 0 3 connected\n", row.open, row.third), "")
		if err != nil {
			t.Fatal(err)
		}
		if got := thirdNode(7, side{view: view}, side{view: clusternodes.View{Myself: "b"}}); got != row.want {
			t.Errorf("open %q, c is %s: %q, want %q", row.open, row.third, got, row.want)
		}
		if got := thirdNode(7, side{view: view}, side{view: clusternodes.View{Myself: "b"}, shard: []string{"c"}}); got != "" {
			t.Errorf("open %q, c is %s, and was in the shard of b: %q, want none", row.open, row.third, got)
		}
	}
}

// TestPrimaryFor looks for the primary of a shard that began as a with the
// replicas r and s.
func TestPrimaryFor(t *testing.T) {
	var known shards
	known.note(slot.Node{ID: "a"}, "")
	known.note(slot.Node{ID: "other"}, "")
	known.note(slot.Node{ID: "r"}, "a")
	known.note(slot.Node{ID: "s"}, "a")
	if mates := known.mates("r"); !slices.Equal(mates, []string{"a", "s"}) {
		t.Errorf("the mates of r are %v, want a and s", mates)
	}
	for _, row := range []struct {
		follows map[string]string // of the servers that answer; "" for a primary
		want    string
	}{
		{map[string]string{"a": "", "r": "a"}, "a"},
		{map[string]string{"a": "r", "r": ""}, "r"},
		{map[string]string{"r": "s", "s": "", "other": ""}, "s"},
		{map[string]string{"r": "a", "s": "a", "other": ""}, ""},
		{map[string]string{"a": "r"}, ""},
		{map[string]string{"a": "r", "r": "a"}, ""},
	} {
		view, err := primaryFor("a", known.mates("a"), func(id string) (clusternodes.View, error) {
			of, answers := row.follows[id]
			switch {
			case !answers:
				return clusternodes.View{}, errors.New("silent")
			case of != "":
				return clusternodes.View{Myself: id, Replicas: []clusternodes.Replica{{Node: slot.Node{ID: id}, Of: of}}}, nil
			}
			return clusternodes.View{Myself: id}, nil
		})
		if view.Myself != row.want || (err == nil) != (row.want != "") || err != nil && retryTimeout(err) != replacementLimit {
			t.Errorf("%v: got %q, %v; want %q", row.follows, view.Myself, err, row.want)
		}
	}
}
