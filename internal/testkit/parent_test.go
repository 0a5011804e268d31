package testkit

import (
	"os/exec"
	"runtime"
	"sync"
	"testing"
)

func TestChildOutlivesOtherThreads(t *testing.T) {
	cmd := exec.Command("cat")
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	onThreadThatEnds := func(f func()) {
		var thread sync.WaitGroup
		thread.Go(func() {
			runtime.LockOSThread()
			f()
		})
		thread.Wait()
	}
	var ended <-chan struct{}
	onThreadThatEnds(func() {}) // it may get the main thread, which never ends
	onThreadThatEnds(func() { ended = StartChild(t, cmd) })
	for range 100 {
		onThreadThatEnds(func() {})
	}
	_ = input.Close()
	<-ended
	if !cmd.ProcessState.Success() {
		t.Errorf("the child ended with %v", cmd.ProcessState)
	}
}
