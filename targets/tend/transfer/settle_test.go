package transfer

import (
	"context"
	"testing"

	"slotbench/internal/redis/peer"
)

// losingSource is a source that makes the target lose its keys, by calling
// l.lose after the first read.
type losingSource struct {
	running
	lose func()
}

func (l *losingSource) read(ctx context.Context, c *copying) error {
	err := l.running.read(ctx, c)
	if l.lose != nil {
		l.lose()
		l.lose = nil
	}
	return err
}

// TestTargetLosesKeys uses a target that acknowledges keys, and then restarts
// without them. The copy must write them again.
func TestTargetLosesKeys(t *testing.T) {
	source, target := start(t), start(t, "--enable-debug-command", "yes")
	const keys = 3000
	source.setKeys("key:", keys, "v")
	from := &losingSource{running{source.nodes()}, func() {
		for { // wait until the last batch is written
			if n, _ := target.Value("DBSIZE").Int(); n == keys {
				break
			}
		}
		target.Send([]string{"DEBUG", "CRASH-AND-RECOVER"})
	}}
	s, err := Copy(t.Context(), from, target.nodes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if n, _ := peer.Dial(t, target.addr).Value("DBSIZE").Int(); n != keys || s.Rewritten != keys {
		t.Errorf("the target has %d of %d keys; %d were written again", n, keys, s.Rewritten)
	}
}

func TestHistory(t *testing.T) {
	first := history{run: "r1", id: "a"}
	for _, c := range []struct {
		what  string
		now   history
		known bool
		want  bool
	}{
		{"nothing has happened", first, true, true},
		{"it got its first replica", history{"r1", "b", ""}, true, true},
		{"it was restarted", history{"r2", "b", ""}, true, false},
		{"it was a replica meanwhile", history{"r1", "c", "b"}, true, false},
		{"slots have moved to a new node", history{"r9", "z", ""}, false, true},
		{"a replica took over", history{"r3", "b", "a"}, false, false},
	} {
		if got := c.now.continues(first, c.known); got != c.want {
			t.Errorf("%s: continues = %v, want %v", c.what, got, c.want)
		}
	}
}
