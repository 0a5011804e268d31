package command

import (
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// threadNanos returns the CPU time that this thread has used. Other programs on
// the machine do not affect it.
func threadNanos() int64 {
	var now unix.Timespec
	if unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now) != nil {
		return 0
	}
	return now.Nano()
}

// BenchmarkWork checks the work estimates. If they are accurate, every result
// is about 30 ns per step.
func BenchmarkWork(b *testing.B) {
	for line := range strings.Lines(strings.TrimSpace(heavyLines)) {
		line = strings.TrimSpace(line)
		words := strings.Fields(line)
		b.Run(words[0], func(b *testing.B) {
			x := newTestContext(new(testing.T), nil)
			steps := 0
			took := int64(0)
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			for range b.N {
				x.fill(largeSize)
				args := make([][]byte, len(words))
				for i, word := range words {
					args[i] = []byte(word)
				}
				x.Args, x.Out = args, x.Out[:0]
				x.Command, _ = x.find(args)
				x.lockSlots(x.Command)
				steps += x.arguments() + x.Command.Work(x.Context)
				start := threadNanos()
				x.Command.run(x.Context)
				took += threadNanos() - start
				x.release()
			}
			b.ReportMetric(float64(took)/float64(steps), "ns/step")
			b.ReportMetric(float64(steps)/float64(b.N), "steps")
			b.ReportMetric(float64(took)/float64(b.N)/1000, "µs")
		})
	}
}
