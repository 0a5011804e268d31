package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/await"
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
	if _, err := os.Stat("/proc/thread-self/children"); err != nil {
		return fmt.Errorf("freezing needs Linux's lists of child processes: %w", err)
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
			if !isStopped(pid) && syscall.Kill(pid, syscall.SIGSTOP) == nil {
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
		lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent))
		for _, list := range lists {
			text, _ := os.ReadFile(list) // the thread may have ended
			for word := range strings.FieldsSeq(string(text)) {
				if pid, err := strconv.Atoi(word); err == nil {
					pids = append(pids, pid)
				}
			}
		}
	}
	return pids
}

// isStopped reports whether a process is stopped, or has a SIGSTOP pending.
func isStopped(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // the process may have ended
	_, mask, _ := strings.Cut(string(status), "\nShdPnd:")
	var pending uint64
	_, _ = fmt.Sscanf(mask, "%x", &pending)
	return strings.Contains(string(status), "\nState:\tT") || pending&(1<<(syscall.SIGSTOP-1)) != 0
}
