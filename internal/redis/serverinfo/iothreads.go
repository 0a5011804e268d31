package serverinfo

import (
	"strconv"
	"strings"
	"time"
)

// PolledIO returns the reads and writes of I/O threads that busy-wait for work, or 0.
func (f Info) PolledIO() int64 {
	_, version := f.Product()
	digits, _, _ := strings.Cut(version, ".")
	if major, _ := strconv.Atoi(digits); major >= f.Traits().PollsBefore {
		return 0
	}
	return max(0, f.Int("io_threaded_reads_processed")) + max(0, f.Int("io_threaded_writes_processed"))
}

// threadedWrites returns the writes of I/O threads, or -1 if the server does not count them.
func (f Info) threadedWrites() int64 {
	if !f.Traits().CountsThreadedIO {
		return -1
	}
	return f.Int("io_threaded_writes_processed")
}

// startedThreads returns how many I/O threads have been active, or -1 if the server does not
// tell. Valkey does since 9.1.
func (f Info) startedThreads() int {
	listed, started := false, 0
	for name := range f {
		if strings.HasPrefix(name, "used_active_time_io_thread_") {
			listed = true
			if f.Seconds(name) > 0 {
				started++
			}
		}
	}
	if !listed {
		return -1
	}
	return started
}

// ActiveTime returns the time in which the server's threads worked, or 0 if it does not tell.
func (f Info) ActiveTime() (sum time.Duration) {
	for name := range f {
		if strings.HasPrefix(name, "used_active_time_") {
			sum += max(0, f.Seconds(name))
		}
	}
	return sum
}

// Threads returns the number of threads of a server that divides its keys among them, or 0.
func (f Info) Threads() int {
	if !f.Traits().KeysByThread {
		return 0
	}
	return int(max(0, f.Int("thread_count")))
}

// Shards returns how many of Dragonfly's threads hold keys, or 0. Its section "transaction" has
// a counter for each, even where --managed_service_info hides the threads.
func (f Info) Shards() int {
	if f["tx_with_freq"] == "" {
		return 0
	}
	return strings.Count(f["tx_with_freq"], ",") + 1
}
