package goredis

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/load/request"
	"slotbench/targets/nodes"
)

// attempt holds the commands that a hook has passed on to one node. go-redis may
// repeat them below the hook. But it takes a connection from its pool for each
// write, and reports that to its metrics recorder, with the context of the call.
type attempt []*command

// attemptKey is the key of an attempt in a context.
type attemptKey struct{}

// withAttempt returns a context in which each connection that go-redis takes
// counts as a write of the commands.
func withAttempt(ctx context.Context, commands ...*command) context.Context {
	return context.WithValue(ctx, attemptKey{}, attempt(commands))
}

// eachRequest calls visit once for each request of the attempt in ctx. A client
// with a cache may fetch a reply for several callers, so its writes stay unknown.
func eachRequest(ctx context.Context, visit func(r *request.Request, now int64)) {
	commands, _ := ctx.Value(attemptKey{}).(attempt)
	if len(commands) == 0 || commands[0].run.driver.caches {
		return
	}
	now := commands[0].run.now()
	for i, c := range commands {
		if i == 0 || c.request != commands[i-1].request { // a transaction is one request
			visit(c.request, now)
		}
	}
}

// processOwn runs a command that go-redis sends for itself. HELLO opens each
// connection. If it gets no reply, the attempt that waits for it writes nothing.
func processOwn(ctx context.Context, next redis.ProcessHook, cmd redis.Cmder) error {
	err := next(withAttempt(ctx), cmd)
	if cmd.Name() == "hello" && err != nil && !nodes.IsErrorReply(err) {
		eachRequest(ctx, func(r *request.Request, _ int64) { r.Sent = max(r.Sent, 1) - 1 })
	}
	return err
}

// writeCounter is a metrics recorder that notes the writes of attempts, and
// ignores everything else.
type writeCounter struct{}

// RecordConnectionWaitTime counts a write, since go-redis has got a connection.
func (writeCounter) RecordConnectionWaitTime(ctx context.Context, _ time.Duration, _ redis.ConnInfo) {
	eachRequest(ctx, func(r *request.Request, now int64) {
		r.Written = now
		increment(&r.Sent)
	})
}

// RecordConnectionCreateTime moves the write behind the handshake of a new connection.
func (writeCounter) RecordConnectionCreateTime(ctx context.Context, _ time.Duration, _ redis.ConnInfo) {
	eachRequest(ctx, func(r *request.Request, now int64) { r.Written = now })
}

// RecordOperationDuration does nothing.
func (writeCounter) RecordOperationDuration(context.Context, time.Duration, redis.Cmder, int, error, redis.ConnInfo, int) {
}

// RecordPipelineOperationDuration does nothing.
func (writeCounter) RecordPipelineOperationDuration(context.Context, time.Duration, string, int, int, error, redis.ConnInfo, int) {
}

// RecordConnectionRelaxedTimeout does nothing.
func (writeCounter) RecordConnectionRelaxedTimeout(context.Context, int, redis.ConnInfo, string, string) {
}

// RecordConnectionHandoff does nothing.
func (writeCounter) RecordConnectionHandoff(context.Context, redis.ConnInfo, string) {}

// RecordConnectionClosed does nothing.
func (writeCounter) RecordConnectionClosed(context.Context, redis.ConnInfo, string, error) {}

// RecordError does nothing.
func (writeCounter) RecordError(context.Context, string, redis.ConnInfo, string, bool, int) {}

// RecordMaintenanceNotification does nothing.
func (writeCounter) RecordMaintenanceNotification(context.Context, redis.ConnInfo, string) {}

// RecordPubSubMessage does nothing.
func (writeCounter) RecordPubSubMessage(context.Context, redis.ConnInfo, string, string, bool) {}

// RecordStreamLag does nothing.
func (writeCounter) RecordStreamLag(context.Context, time.Duration, redis.ConnInfo, string, string, string) {
}
