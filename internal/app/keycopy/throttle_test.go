package keycopy

import (
	"slices"
	"testing"

	"slotbench/internal/testkit"
)

// TestOtherClientsAreCounted checks that the commands of other clients are
// counted, but not the copy's own.
func TestOtherClientsAreCounted(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source := start(t)
	source.fill(4)
	from, err := newRoute(t.Context(), source.nodes(), "source")
	if err != nil {
		t.Fatal(err)
	}
	s := &throttle{from: from}
	before := s.countOthers(t.Context())
	if before == 0 {
		t.Error("countOthers = 0 after filling the source, want more")
	}
	mustCopy(t, Running(source.nodes()), start(t).nodes(), Options{Verify: true, Probe: true})
	if copied := s.countOthers(t.Context()) - before; copied > usedFrom {
		t.Errorf("%d commands of the copy were counted as other clients' commands", copied)
	}
	for range 10 {
		source.Value("GET", "a")
	}
	if got := s.countOthers(t.Context()) - before; got < 10 {
		t.Errorf("counted %d commands of other clients, want at least 10", got)
	}
}

// TestWindow checks that requests for values are small while other clients use
// the source. Otherwise, one request could block the source for a long time.
func TestWindow(t *testing.T) {
	s := &throttle{}
	f := &fetcher{c: &copying{throttle: s}, mean: 100}
	sizes := []int{throttledBytes / 2, throttledBytes / 2, 100, 2 * throttledBytes, 0, 0}
	if got := f.window(sizes); got != len(sizes) {
		t.Errorf("%d values at once without other clients, want all %d", got, len(sizes))
	}
	s.used.Store(true)
	var got []int
	for rest := sizes; len(rest) > 0; rest = rest[got[len(got)-1]:] {
		got = append(got, f.window(rest))
	}
	if want := []int{2, 1, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("windows of %v values, want %v", got, want)
	}
}
