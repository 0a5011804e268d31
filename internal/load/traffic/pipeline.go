package traffic

// MONITOR does not show pipelines, but a server runs their commands without a pause. With
// MONITOR on, Redis 7.0 and Valkey 9 need 2 to 15 µs for a short command, and up to 25 ns to
// quote each of its bytes. A round trip of a C client on the same machine takes 25 µs or more.
const (
	pipelineGapNanos = 20_000
	quotingNanos     = 25
)

// Pipelined reports whether a client sent a command together with its command in the line
// before. gapNanos is the time between the lines, and bytes the length of the earlier one.
func Pipelined(gapNanos int64, bytes int) bool {
	return gapNanos <= pipelineGapNanos+quotingNanos*int64(bytes)
}
