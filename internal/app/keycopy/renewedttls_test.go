package keycopy

import (
	"sync"
	"testing"

	"slotbench/internal/testkit"
)

// TestRenewedExpiry holds back three keys until they have expired. The source has
// kept two of them in the meantime.
func TestRenewedExpiry(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t), start(t)
	from, to := Running(source.nodes()), target.nodes()
	target.Text("CLIENT", "PAUSE", "60000", "WRITE")
	for _, name := range []string{"renewed", "persisted", "ended"} {
		source.Text("SET", name, "v", "EX", "10") // the copy needs milliseconds to read them
	}
	var s *Summary
	var err error
	var copying sync.WaitGroup
	t.Cleanup(copying.Wait)
	copying.Go(func() { s, err = Copy(t.Context(), from, to, Options{}) })
	expired := func() bool { return source.Text("EXISTS", "ended") == "0" }
	testkit.Until(t, "the keys are read", func() bool { return target.infoField("blocked_clients") != "0" || expired() })
	if source.Text("EXPIRE", "renewed", "3600") != "1" || source.Text("PERSIST", "persisted") != "1" {
		t.Fatal("the keys expired before they were read")
	}
	testkit.Until(t, "the third key expires", expired)
	target.Text("CLIENT", "UNPAUSE")
	copying.Wait()
	if has := target.Text("EXISTS", "renewed", "persisted", "ended"); err != nil || has != "2" || s.Rewritten != 2 || len(s.Warnings) != 1 {
		t.Errorf("the target has %s keys after %+v, %v; want 2 that were written again, and a warning", has, s, err)
	}
}
