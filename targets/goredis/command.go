package goredis

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/load/clients"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// command is a request in the form that go-redis accepts.
type command struct {
	*redis.Cmd
	request *request.Request
	run     *run

	refusals uint8 // number of the command's writes that a server answered with an error
	quiet    bool  // its last attempt showed no error, which go-redis hides in a transaction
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
	cmd := wrap(ctx, run, r, args)
	if position := r.KeyPosition(args); position > 0 && position <= maxKeyPosition {
		cmd.SetFirstKeyPos(int8(position))
	}
	return cmd, nil
}

// wrap returns the command with the given arguments, which belongs to r.
func wrap(ctx context.Context, run *run, r *request.Request, args [][]byte) *command {
	values := make([]any, len(args))
	for i, arg := range args {
		values[i] = arg
	}
	values[0] = string(args[0])
	if r.Taken == 0 {
		r.Taken = run.now()
	}
	return &command{Cmd: redis.NewCmd(ctx, values...), request: r, run: run}
}

// publishes reports whether the command is PUBLISH.
func (c *command) publishes() bool { return strings.EqualFold(c.Args()[0].(string), "publish") }

// isDialError reports whether an attempt failed because it got no connection.
func isDialError(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

// hook records each attempt by go-redis to send a command to one node.
type hook struct{ node int16 }

// DialHook opens the node's connections at a pace that it takes.
func (h hook) DialHook(next redis.DialHook) redis.DialHook {
	pace := clients.NewPace()
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		return clients.Open(ctx, pace, func() (net.Conn, error) { return endpoint.ResetIfUnanswered(next(ctx, network, addr)) })
	}
}

// ProcessHook records an attempt to send a single command.
func (h hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c, ours := cmd.(*command)
		if !ours {
			return processOwn(ctx, next, cmd)
		}
		err := next(withAttempt(ctx, c), cmd)
		c.end(h.node, err)
		return err
	}
}

// ProcessPipelineHook records an attempt to send a pipeline. go-redis also
// sends ASKING and its command as a pipeline.
func (h hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		commands := make([]*command, 0, len(cmds))
		for _, cmd := range cmds {
			if c, ours := cmd.(*command); ours {
				c.SetErr(nil) // remove the error of the previous attempt
				commands = append(commands, c)
			}
		}
		if len(commands) > 0 && commands[0].inTransaction() {
			commands[0].noteRedirect(h.node, cmds[0].Name() == "asking")
		}
		err := next(withAttempt(ctx, commands...), cmds)
		for _, c := range commands {
			c.quiet = err == nil && c.Err() == nil
			c.end(h.node, c.Err())
		}
		return err
	}
}

// inTransaction reports whether the command stands between MULTI and EXEC.
func (c *command) inTransaction() bool { return c.request.Form != nil && c.request.Form.Answers > 1 }

// noteRedirect is called before each attempt of a transaction, whose redirects no hook gets to
// see. If one follows an attempt without an error, that was refused, and another node means a redirect.
func (c *command) noteRedirect(node int16, asking bool) {
	if !c.quiet {
		return
	}
	c.refusals = min(c.refusals+1, c.request.Sent)
	switch {
	case node == c.request.Node:
	case asking:
		increment(&c.request.Ask)
	default:
		increment(&c.request.Moved)
	}
}

// end records the result of an attempt to send the command to a node.
func (c *command) end(node int16, err error) {
	c.request.Node = node
	if !nodes.IsErrorReply(err) {
		return
	}
	c.refusals = min(c.refusals+1, c.request.Sent)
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
