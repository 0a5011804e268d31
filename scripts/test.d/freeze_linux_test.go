package main

import (
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"slotbench/internal/base/host"
	"slotbench/internal/testkit"
)

// TestFreezeTree has a shell with two children, one of which is stopped already.
func TestFreezeTree(t *testing.T) {
	shell := exec.Command("sh", "-c", "sleep 600 & sleep 600 & wait")
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	parent := shell.Process.Pid
	t.Cleanup(func() {
		_ = syscall.Kill(-parent, syscall.SIGKILL)
		_ = shell.Wait()
	})
	var pids []int
	testkit.Until(t, "the shell has two children", func() bool {
		pids = children([]int{parent})
		return len(pids) == 2
	})
	if err := syscall.Kill(pids[0], syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	frozen := freezeTree(parent)
	if want := []int{parent, pids[1]}; !slices.Equal(frozen, want) {
		t.Errorf("froze %v, want %v", frozen, want)
	}
	testkit.Until(t, "all have stopped", func() bool {
		return host.Local().Stopped(parent) && host.Local().Stopped(pids[0]) && host.Local().Stopped(pids[1])
	})
	thaw(frozen)
	testkit.Until(t, "only the first child is stopped", func() bool {
		return !host.Local().Stopped(parent) && host.Local().Stopped(pids[0]) && !host.Local().Stopped(pids[1])
	})
}
