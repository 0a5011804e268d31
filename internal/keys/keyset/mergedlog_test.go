package keyset

import (
	"bytes"
	"testing"
	"time"
)

func TestMergedLogsCoverTheSameTime(t *testing.T) {
	for cut, want := range map[bool]string{true: "a1b2", false: "a1b2cd"} {
		m := newMergedLog(3)
		m.end(2, false) // it has no slots
		var out bytes.Buffer
		for node, lines := range []string{"abcd", "12"} {
			var now time.Duration
			m.begin(node, func() time.Duration { return now })
			for i := range lines {
				now += time.Second
				if err := m.add(node, []byte{lines[i]}); err != nil {
					t.Fatal(err)
				}
				ready, _ := m.take(0)
				out.Write(bytes.Join(ready, nil))
			}
			m.end(node, cut && node == 1)
		}
		if err := m.writeTo(&out); err != nil || out.String() != want {
			t.Errorf("cut: %v: got %s, want %s: %v", cut, &out, want, err)
		}
	}
}
