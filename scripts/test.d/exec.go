package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

// cpuLine is how runTests tells report the CPU time of a package's tests.
const cpuLine = "CPU time: %f s\n"

// runTests runs a test program for go test -exec, and prints the CPU time that it and
// its children took. With freeze, it stalls them all again and again.
func runTests(command []string, freeze bool) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	defer stop()
	tests := exec.CommandContext(ctx, command[0], command[1:]...)
	tests.Stdout = os.Stdout
	tests.Stderr = os.Stderr
	tests.Cancel = func() error { return tests.Process.Signal(os.Interrupt) }
	// These are meant for the compiler. Short tests gain from its GOGC too, since their small heaps
	// are collected hundreds of times. The full forms measure servers' memory as users would find it.
	short := slices.Contains(command, "-test.short=true")
	tests.Env = slices.DeleteFunc(os.Environ(), func(setting string) bool {
		return strings.HasPrefix(setting, "GOGC=") && !short || strings.HasPrefix(setting, "GOMEMLIMIT=")
	})
	if err := tests.Start(); err != nil {
		return err
	}
	thawed := make(chan error, 1)
	if freeze {
		go func() { thawed <- freezeRepeatedly(ctx, tests.Process.Pid) }()
	} else {
		thawed <- nil
	}
	err := tests.Wait()
	stop()
	fmt.Printf(cpuLine, (tests.ProcessState.UserTime() + tests.ProcessState.SystemTime()).Seconds())
	return errors.Join(err, <-thawed)
}
