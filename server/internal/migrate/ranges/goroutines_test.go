package ranges

import (
	"runtime"
	"testing"
)

// TestWorkMayBeginDuringClose needs the race detector to find a misused sync.WaitGroup.
func TestWorkMayBeginDuringClose(t *testing.T) {
	for range 1000 {
		m := &Moves{end: func() {}}
		finished := false
		m.running.Go(func() {
			m.running.Go(func() { finished = true })
		})
		late := make(chan struct{})
		go func() {
			runtime.Gosched()
			m.running.Go(func() { close(late) })
		}()
		if _ = m.Close(); !finished {
			t.Fatal("Close has not waited for earlier work")
		}
		<-late
	}
}
