package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/host"
)

// Processes are frozen for 2 s about every 6 s, as on a virtual machine whose host is
// overloaded. The time between two freezes varies, so that each pass hits other places.
const (
	frozenFor = 2 * time.Second
	leastRun  = 3 * time.Second
	mostRun   = 5 * time.Second
	// stopDelay lets the threads of a process stop before its children are listed.
	stopDelay = 20 * time.Millisecond
)

// freezeRepeatedly stalls a process and its descendants until ctx ends. It leaves none stopped.
func freezeRepeatedly(ctx context.Context, pid int) error {
	if len(host.Local().Children(os.Getppid())) == 0 { // this process is one
		return errors.New("freezing needs Linux's lists of child processes")
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	for run := rand.N(leastRun); await.Pause(ctx, run) == nil; run = leastRun + rand.N(mostRun-leastRun) {
		frozen := freezeTree(pid)
		_ = await.Pause(ctx, frozenFor)
		thaw(frozen)
	}
	return nil
}

// freezeTree stops a process and its descendants, and returns those that it has stopped.
// Parents stop first, so that they neither start nor signal a child meanwhile. A process
// that a test has stopped is left to that test.
func freezeTree(pid int) (frozen []int) {
	for level := []int{pid}; len(level) > 0; level = children(level) {
		for _, pid := range level {
			if !host.Local().Stopped(pid) && syscall.Kill(pid, syscall.SIGSTOP) == nil {
				frozen = append(frozen, pid)
			}
		}
		time.Sleep(stopDelay)
	}
	return frozen
}

// thaw continues the processes from freezeTree, children first.
func thaw(frozen []int) {
	for _, pid := range slices.Backward(frozen) {
		_ = syscall.Kill(pid, syscall.SIGCONT) // it may have been ending
	}
}

// children returns the child processes of all threads of some processes.
func children(parents []int) (pids []int) {
	for _, parent := range parents {
		pids = append(pids, host.Local().Children(parent)...)
	}
	return pids
}
