package demo

import (
	"context"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/redisclient"
	"slotbench/targets"
)

// A slow command blocks the first node for stallLength, every stallEvery. A stall of that
// length delays at least one PING of analyze latency.
const (
	stallLength = 250 * time.Millisecond
	stallEvery  = 2 * time.Second
)

// busyScript blocks a server for ARGV[1] microseconds. It is for the real servers, which
// forbid DEBUG by default.
const busyScript = `local function now() local t = redis.call('TIME') return t[1] * 1e6 + t[2] end
local finish = now() + ARGV[1] while now() < finish do end`

// stallWhilePinged blocks a node now and then until ctx ends, but only while a client is
// sending PINGs to it. Constant stalls would distort every other exercise that measures
// latency. It ignores errors, since the user may break the cluster on purpose.
func stallWhilePinged(ctx context.Context, access targets.Access) {
	client := redisclient.New(redisclient.Options{Connection: access.Connection(), Addr: access.Addrs[0], Reach: access.Reach})
	defer client.Close()
	for await.Pause(ctx, stallEvery) == nil {
		clients, _ := client.Do(ctx, "CLIENT", "LIST").Text() // MONITOR does not show this command
		if !isPinged(clients) {
			continue
		}
		if err := client.Do(ctx, "DEBUG", "SLEEP", stallLength.Seconds()).Err(); redisclient.IsErrorReply(err) {
			client.Do(ctx, "EVAL", busyScript, 0, stallLength.Microseconds())
		}
	}
}

// isPinged reports whether a reply to CLIENT LIST has a client that has just sent a PING.
// Only ordinary clients count, since a primary sends PINGs to its replicas too.
func isPinged(clients string) bool {
	for line := range strings.Lines(clients) {
		recent := strings.Contains(line, " idle=0 ") || strings.Contains(line, " idle=1 ")
		if recent && strings.Contains(line, " cmd=ping ") && strings.Contains(line, " flags=N ") {
			return true
		}
	}
	return false
}
