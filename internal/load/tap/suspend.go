package tap

import (
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// After Ctrl-Z, nobody would read or watch a log, and it would fill its server. So the logs are
// closed before the process stops.

var errSuspended = errors.New("the program was suspended (Ctrl-Z), and the unread output would have filled the server's memory")

// openLogs has each *Log that is being read as a key.
var openLogs sync.Map

// catchSuspension lasts as long as the process, since Go cannot give SIGTSTP its default action back.
var catchSuspension = sync.OnceFunc(func() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTSTP)
	go func() {
		for range signals {
			suspendLogs()
			_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		}
	}()
})

func suspendLogs() {
	for key := range openLogs.Range {
		l := key.(*Log)
		l.suspended.Store(true)
		_ = l.monitor.log.Close()
	}
}
