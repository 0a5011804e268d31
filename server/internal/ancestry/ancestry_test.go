package ancestry

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

func testID(n int) string { return fmt.Sprintf("%040x", n) }

// written returns the position after more bytes that change keys.
func written(p Position, bytes int64) Position {
	p.Offset += bytes
	p.Changed = p.Offset
	return p
}

// TestIncludes grows random trees of histories, and compares Includes with the
// changes that each copy really has.
func TestIncludes(t *testing.T) {
	type data struct {
		Position
		changes []int
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		all := []data{{Position: Position{ID: testID(0)}}}
		for id := 1; id <= MaxEarlier; id++ {
			d := all[random.IntN(len(all))]
			d.Position = d.Renamed(testID(id))
			for step := range random.IntN(4) {
				if random.IntN(2) == 0 {
					d.Offset++ // a PING
				} else {
					d.Position = written(d.Position, 1)
					d.changes = append(slices.Clone(d.changes), 10*id+step)
				}
				all = append(all, d)
			}
		}
		for _, a := range all {
			for _, b := range all {
				want := len(a.changes) >= len(b.changes) && slices.Equal(a.changes[:len(b.changes)], b.changes)
				if got := a.Includes(b.Position); got != want {
					t.Fatalf("%v includes %v = %t, but the changes are %v and %v", a.Position, b.Position, got, a.changes, b.changes)
				}
			}
		}
	}
}

func TestUnknownIncludesNothing(t *testing.T) {
	known := Position{ID: testID(1)}
	if (Position{}).Includes(Position{}) || known.Includes(Position{}) || (Position{}).Includes(known) {
		t.Error("an unknown position is compared")
	}
}

func TestSucceeds(t *testing.T) {
	fork := written(Position{ID: testID(1)}, 100)
	old := written(fork, 20).Renamed(testID(2)) // restarted, but has written nothing since
	next := written(fork.Renamed(testID(3)), 5)
	if !next.Succeeds(old) || old.Succeeds(next) {
		t.Errorf("want only %v to succeed %v", next, old)
	}
}

func TestRestartsForgetNoAncestor(t *testing.T) {
	first := written(Position{ID: testID(0)}, 100)
	p := written(first, 1)
	for id := range 3 * MaxEarlier {
		p = p.Renamed(testID(1 + id))
	}
	if !p.Includes(first) {
		t.Errorf("%v does not include %v", p, first)
	}
}

// TestLongestText checks the limit of Redis for an annotation.
func TestLongestText(t *testing.T) {
	p := written(Position{ID: testID(0)}, math.MaxInt64/2)
	for id := range 3 * MaxEarlier {
		p = written(p.Renamed(testID(1+id)), 1)
	}
	if text := p.String(); len(text) > 1000 || !reflect.DeepEqual(Parse(text), p) {
		t.Errorf("%q has %d bytes, and is read as %v", text, len(text), Parse(text))
	}
}

func FuzzParse(f *testing.F) {
	f.Add(testID(1) + " 20 10 " + testID(2) + " 5")
	f.Add(testID(1) + " 10 20")
	f.Add("../x 1 1")
	f.Fuzz(func(t *testing.T, text string) {
		p := Parse(text)
		if p.Known() && (!p.Includes(p) || len(p.ID) != idLength || !reflect.DeepEqual(Parse(p.String()), p)) {
			t.Errorf("Parse(%q) = %v", text, p)
		}
	})
}
