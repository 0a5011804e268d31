package goredis

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// command is a request in the form that go-redis accepts.
type command struct {
	*redis.Cmd
	request *request.Request
	run     *run
}

// maxKeyPosition is the largest position of a command's first key that go-redis
// accepts.
const maxKeyPosition = 127

// newCommand returns the go-redis command for a request.
func newCommand(ctx context.Context, run *run, r *request.Request) (*command, error) {
	var reader resp.CommandReader
	args, size, err := reader.Next(r.Frame, nil)
	if err != nil || size != len(r.Frame) || len(args) == 0 {
		return nil, errors.Join(errors.New("go-redis: a request's frame is not one command"), err)
	}
	cmd := libraryCommand(ctx, args)
	if position := r.KeyPosition(args); position > 0 && position <= maxKeyPosition {
		cmd.SetFirstKeyPos(int8(position))
	}
	return &command{Cmd: cmd, request: r, run: run}, nil
}

// libraryCommand returns go-redis's command with the given arguments.
func libraryCommand(ctx context.Context, args [][]byte) *redis.Cmd {
	values := make([]any, len(args))
	for i, arg := range args {
		values[i] = arg
	}
	values[0] = string(args[0])
	return redis.NewCmd(ctx, values...)
}

// NoRetry reports whether go-redis must not repeat the command, because it may
// have been executed. go-redis calls NoRetry after a failed attempt. It repeats
// a pipeline only if NoRetry returns false for all of its commands.
func (c *command) NoRetry() bool {
	err := c.Err()
	return !nodes.IsAnswer(err) && !neverSent(err)
}

// neverSent reports whether an attempt failed before it had a connection.
func neverSent(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial" ||
		errors.Is(err, redis.ErrClosed) || errors.Is(err, redis.ErrPoolTimeout) || errors.Is(err, redis.ErrPoolExhausted)
}

// hook records each attempt by go-redis to send a command to one node.
type hook struct{ node int16 }

// DialHook returns next unchanged.
func (h hook) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessHook records an attempt to send a single command.
func (h hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c, ours := cmd.(*command)
		if !ours {
			return next(ctx, cmd)
		}
		c.begin()
		err := next(ctx, cmd)
		c.end(h.node, err)
		return err
	}
}

// ProcessPipelineHook records an attempt to send a pipeline. go-redis also
// sends ASKING and its command as a pipeline.
func (h hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		for _, cmd := range cmds {
			if c, ours := cmd.(*command); ours {
				c.SetErr(nil) // remove the error of the previous attempt
				c.begin()
			}
		}
		err := next(ctx, cmds)
		for _, cmd := range cmds {
			if c, ours := cmd.(*command); ours {
				c.end(h.node, c.Err())
			}
		}
		return err
	}
}

func (c *command) begin() { c.request.Written = c.run.now() }

// end records the result of an attempt to send the command to a node.
func (c *command) end(node int16, err error) {
	if neverSent(err) {
		c.request.Written = 0
		return
	}
	c.request.Node = node
	if !nodes.IsAnswer(err) {
		return
	}
	switch word, _, _ := strings.Cut(err.Error(), " "); word {
	case "MOVED":
		increment(&c.request.Moved)
	case "ASK":
		increment(&c.request.Ask)
	case "TRYAGAIN":
		increment(&c.request.TryAgain)
	}
}

func increment(n *uint8) {
	if *n < 255 {
		*n++
	}
}

// isTimeout reports whether an error means that no reply arrived in time.
func isTimeout(err error) bool {
	var failure net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.As(err, &failure) && failure.Timeout()
}

// errorClass returns the class of an error that is not a server's reply.
func errorClass(err error) string {
	var op *net.OpError
	if errors.As(err, &op) {
		return targets.ClassOf(err, targets.ClassConnFailed)
	}
	return targets.ClassOf(err, targets.ClassOther)
}
