package wire

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"slotbench/internal/base/spare"
)

// TestPagesKeepFramesApart creates and ends requests of all lengths in random
// order. No request may be overwritten. The memory must not grow with the
// number of requests.
func TestPagesKeepFramesApart(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	h := flightPool{}
	spares := spare.Pool{LimitBytes: spareBytes}
	h.prepare(true, &spares)
	type sent struct {
		f    *flight
		want []byte
	}
	var out []sent
	for n := range 50_000 {
		f := h.take()
		size := random.IntN(200)
		if n%1000 == 0 {
			size = random.IntN(4 * pageBytes)
		}
		f.Frame = append(f.Frame, bytes.Repeat([]byte{byte(n)}, size)...)
		h.filled(f)
		out = append(out, sent{f, bytes.Repeat([]byte{byte(n)}, size)})
		for len(out) > random.IntN(300) {
			i := random.IntN(len(out))
			if !bytes.Equal(out[i].f.Frame, out[i].want) {
				t.Fatalf("after %d requests: a frame of %d bytes was overwritten", n, len(out[i].want))
			}
			h.put(out[i].f)
			out[i] = out[len(out)-1]
			out = out[:len(out)-1]
		}
	}
	for _, s := range out {
		h.put(s.f)
	}
	if held := h.pages.current.held; held != 0 || spares.Bytes() > 2<<20 {
		t.Errorf("after all flights ended, %d frames are held and %d bytes spare; want 0 and at most 2 MiB", held, spares.Bytes())
	}
}
