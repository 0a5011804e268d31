package script

import (
	"strings"
	"testing"
)

// TestLookUpsTakeNoLock holds all locks of the engine. A look-up that needed one
// of them would never return.
func TestLookUpsTakeNoLock(t *testing.T) {
	e := NewEngine(Config{Clock: func() int64 { return 0 }})
	text := []byte("return 1")
	s, err := e.Load(text, false)
	if err != nil {
		t.Fatal(err)
	}
	hash := []byte(strings.ToUpper(s.Hash))
	e.mu.Lock()
	e.idleMu.Lock()
	allocations := testing.AllocsPerRun(100, func() {
		if e.Find(text) != s || e.Lookup(hash) != s || e.Find(nil) != nil {
			t.Error("a look-up returned the wrong script")
		}
	})
	e.idleMu.Unlock()
	e.mu.Unlock()
	if allocations != 0 {
		t.Errorf("the look-ups allocate %v times, want 0", allocations)
	}
	if scripts, bytes := e.Cached(); scripts != 1 || bytes != int64(len(text)) {
		t.Errorf("%d scripts of %d bytes are cached, want 1 of %d", scripts, bytes, len(text))
	}
	e.Flush()
	if scripts, bytes := e.Cached(); scripts != 0 || bytes != 0 || e.Find(text) != nil || e.Lookup(hash) != nil {
		t.Errorf("after Flush, the script is found, or %d scripts of %d bytes are counted", scripts, bytes)
	}
}

func TestStatesOf128LoopsAreReused(t *testing.T) {
	e := NewEngine(Config{Clock: func() int64 { return 0 }})
	defer e.Flush()
	states := map[*Runner]bool{}
	for range 2 {
		var running [128]*Runner
		for i := range running {
			running[i] = e.Runner()
			states[running[i]] = true
		}
		for _, r := range running {
			r.Release()
		}
	}
	if len(states) != 128 {
		t.Errorf("two rounds of 128 scripts used %d Lua states, want 128", len(states))
	}
}
