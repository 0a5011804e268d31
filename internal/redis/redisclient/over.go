package redisclient

import "context"

// Over is a Client on a connection that somebody else owns. It sends one command at a time.
type Over func(ctx context.Context, args ...any) (any, error)

// Do implements Client.
func (send Over) Do(ctx context.Context, args ...any) *Reply {
	value, err := send(ctx, args...)
	return &Reply{args: args, value: value, err: err}
}

// Send implements Client.
func (send Over) Send(ctx context.Context, batch Batch) error {
	for _, reply := range batch {
		if *reply = *send.Do(ctx, reply.args...); reply.err != nil && !IsErrorReply(reply.err) {
			return reply.err
		}
	}
	return nil
}

// Options implements Client.
func (Over) Options() Options { return Options{} }

// Close implements Client. It leaves the connection open.
func (Over) Close() error { return nil }
