package traffic

// MONITOR does not show pipelines, but a server runs their commands without a pause. Of 2,000 SETs
// from redis-benchmark on a busy machine, pipelined ones lay a median of 4 µs apart on Redis 7.0 and
// 2 µs on Valkey 9; 99 % of the single ones lay 50 µs or more apart. Quoting 3 kB for MONITOR took
// Valkey 21 µs, but Redis 7.0 over 270 µs. So its pipelines of long commands are split: a limit
// that high would join single requests on Valkey.
const (
	pipelineGapNanos = 20_000
	quotingNanos     = 25
)

// Pipelined reports whether a client sent a command together with its command in the line
// before. gapNanos is the time between the lines, and bytes the length of the earlier one.
func Pipelined(gapNanos int64, bytes int) bool {
	return gapNanos <= pipelineGapNanos+quotingNanos*int64(bytes)
}
