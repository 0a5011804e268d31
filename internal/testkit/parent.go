package testkit

import (
	"os/exec"
	"runtime"
	"testing"
)

// StartChild starts a command, and returns a channel that is closed when it has ended. On Linux,
// the kernel kills it if the test program dies first.
//
// For Linux, the parent is the thread that started the process. A load in a parallel test ends
// the threads on which its workers ran, so the child gets a thread that nothing else can use.
func StartChild(t testing.TB, cmd *exec.Cmd) <-chan struct{} {
	t.Helper()
	endWithThread(cmd)
	started := make(chan error)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		_ = cmd.Wait() // cmd.ProcessState has the outcome
	}()
	if err := <-started; err != nil {
		t.Fatal(err)
	}
	return ended
}
