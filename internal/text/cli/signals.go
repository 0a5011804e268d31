package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// sameSignal is how long further signals are ignored after the first one. It is
// needed because timeout(1) sends its signal twice: to the process and to the
// process group.
const sameSignal = 100 * time.Millisecond

// Interruptible returns a context that is cancelled by the first SIGINT, SIGTERM
// or SIGHUP. For that signal s, cause(s) becomes the context's cause. Each later
// signal triggers a call to again(s).
//
// SIGHUP means that the terminal was closed. It is ignored if the process was
// started under nohup. It never triggers again(s), because a process can
// receive it twice, from the terminal and from the shell.
func Interruptible(ctx context.Context, cause func(os.Signal) error, again func(os.Signal)) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	signals, done := make(chan os.Signal, 2), make(chan struct{})
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	go func() {
		var first time.Time
		for {
			select {
			case <-done:
				return
			case s := <-signals:
				if first.IsZero() {
					first = time.Now()
					cancel(cause(s))
				} else if s != syscall.SIGHUP && time.Since(first) > sameSignal {
					again(s)
				}
			}
		}
	}()
	return ctx, func() {
		signal.Stop(signals)
		close(done)
		cancel(nil)
	}
}

// EndBy terminates the process with signal s, as if s had not been caught.
func EndBy(s os.Signal) {
	signal.Reset(s)
	_ = syscall.Kill(os.Getpid(), s.(syscall.Signal))
}
