package spare

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

const kb = 1 << 10

func poolOf(limitBytes int, capacities ...int) *Pool {
	p := &Pool{LimitBytes: limitBytes}
	for _, capacity := range capacities {
		p.Put(make([]byte, capacity))
	}
	return p
}

func TestABufferSuitsItsUse(t *testing.T) {
	for _, c := range []struct{ size, grown, near int }{
		{size: 90 * kb, grown: 100 * kb, near: 100 * kb},
		{size: 600 * kb, grown: 1000 * kb, near: 1000 * kb},
		{size: 200 * kb, grown: 200 * kb, near: 100 * kb}, // one is too small, the other far too large
		{size: 30 * kb, grown: 30 * kb, near: 0},
	} {
		if got := poolOf(1<<30, 10*kb, 100*kb, 1000*kb).Grow(nil, c.size); cap(got) != c.grown || len(got) != 0 {
			t.Errorf("Grow to %d: %d of %d bytes, want 0 of %d", c.size, len(got), cap(got), c.grown)
		}
		if got := poolOf(1<<30, 10*kb, 100*kb, 1000*kb).TakeNear(c.size, 20*kb); cap(got) != c.near || len(got) != 0 {
			t.Errorf("TakeNear %d: %d of %d bytes, want 0 of %d", c.size, len(got), cap(got), c.near)
		}
	}
}

func TestAFullPoolDropsItsOldestBuffers(t *testing.T) {
	p := poolOf(100*kb, 10*kb, 20*kb, 30*kb, 65*kb, 101*kb)
	if p.Bytes() != (30+65)*kb || p.DroppedBytes() != (10+20+101)*kb {
		t.Errorf("%d kB are kept and %d dropped, want 95 and 131", p.Bytes()/kb, p.DroppedBytes()/kb)
	}
	p = poolOf(1 << 30)
	for range maxBuffers + 7 {
		p.Put(make([]byte, kb))
	}
	if p.DroppedBytes() != 7*kb {
		t.Errorf("%d small buffers are dropped, want 7", p.DroppedBytes()/kb)
	}
}

func TestTrimKeepsWhatIsInUse(t *testing.T) {
	p := poolOf(1<<30, 10*kb, 100*kb, 1000*kb)
	p.Trim()
	p.Put(p.Grow(nil, 90*kb))
	for _, want := range []int{100 * kb, 0} {
		if p.Trim(); p.Bytes() != want {
			t.Errorf("%d bytes are kept, want %d", p.Bytes(), want)
		}
	}
}

func TestUsersNeverShareABuffer(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	p := poolOf(64 * kb)
	held := make([][]byte, 9) // each user fills its buffer with its own number
	for step := range 5000 {
		user := random.IntN(len(held))
		mark := []byte{byte(user)}
		if bytes.Count(held[user], mark) != len(held[user]) || p.Bytes() > p.LimitBytes {
			t.Fatalf("step %d: user %d has another's bytes, or %d spare bytes exceed the limit", step, user, p.Bytes())
		}
		if random.IntN(3) == 0 {
			p.Put(held[user])
			held[user] = nil
			continue
		}
		more := bytes.Repeat(mark, random.IntN(8*kb))
		held[user] = append(p.Grow(held[user], len(held[user])+len(more)), more...)
	}
}
