package goredis

import (
	"context"
	"errors"
	"math"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// transact sends a request that consists of MULTI, commands and EXEC as a
// go-redis transaction. It waits for the reply and records the request.
func (c *logicalClient) transact(ctx context.Context, r *request.Request) error {
	commands, err := newTransaction(ctx, c.run, r)
	if err != nil {
		c.run.end(err.Error(), false)
		return err
	}
	c.run.processAll(ctx, c.run.client.TxPipeline(), commands)
	c.freeAt = c.run.now()
	worst := commands[0]
	values := make([]any, len(commands))
	for i, cmd := range commands {
		values[i] = cmd.Val()
		if cmd.Err() != nil && !errors.Is(cmd.Err(), redis.Nil) {
			worst = cmd
			break
		}
	}
	worst.finish(c.freeAt)
	if r.Status.Succeeded() {
		r.Status, r.BytesIn = request.OK, payloadBytes(values)
		checkReply(r, values)
		c.inspect(r, values)
	}
	c.run.record(c.number, r)
	return nil
}

// newTransaction returns the commands between MULTI and EXEC in a request's
// bytes.
func newTransaction(ctx context.Context, run *run, r *request.Request) ([]*command, error) {
	var reader resp.CommandReader
	var commands []*command
	for rest := r.Frame; len(rest) > 0; {
		args, size, err := reader.Next(rest, nil)
		if err != nil || size == 0 || len(args) == 0 {
			return nil, errors.Join(errors.New("go-redis: a request's frame is not a sequence of complete commands"), err)
		}
		rest = rest[size:]
		if name := string(args[0]); len(args) == 1 && (name == "MULTI" || name == "EXEC") {
			continue
		}
		commands = append(commands, wrap(ctx, run, r, args))
	}
	if len(commands) == 0 {
		return nil, errors.New("go-redis: a transaction without a command")
	}
	return commands, nil
}

// settleForm completes a request with a Form, such as a script call. If the
// server lacks the script, settleForm sends the script's source. It also checks
// the reply.
func (c *logicalClient) settleForm(ctx context.Context, cmd *command) error {
	r := cmd.request
	if r.Form == nil {
		return nil
	}
	if r.Form.Script != "" && r.Status == request.Failed && request.NoScript([]byte(r.Err)) && r.Eval() {
		r.Sent = 0 // this is another command, not a repetition
		again, err := newCommand(ctx, c.run, r)
		if err != nil {
			return err
		}
		r.Err = ""
		c.run.process(ctx, c.run.client, again)
		again.finish(c.run.now())
		cmd = again
	}
	if r.Status == request.OK {
		checkReply(r, cmd.Val())
	}
	return nil
}

// checkReply checks the value of a reply. Form.Check needs the reply's bytes.
// go-redis does not keep them, so checkReply encodes the value again.
func checkReply(r *request.Request, value any) {
	if r.Form.Check == nil {
		return
	}
	if class := r.Form.Check(r, appendValue(nil, value, math.MaxInt)); class != "" {
		r.Status, r.Err = request.Failed, class
	}
}

// inspectedBytes is the length to which inspect cuts strings. It is enough to
// tell "none" from the name of a type.
const inspectedBytes = 8

// inspect sets the lookups of a request that succeeded.
func (c *logicalClient) inspect(r *request.Request, value any) {
	if request.Plain(r.Frame) || !r.Status.Succeeded() {
		return
	}
	c.answer = appendValue(c.answer[:0], value, inspectedBytes)
	c.inspector.Inspect(r, c.answer)
}

// appendValue appends the RESP encoding of a value from go-redis to dst. It cuts
// strings after longest bytes.
func appendValue(dst []byte, value any, longest int) []byte {
	switch v := value.(type) {
	case string:
		return resp.AppendBulk(dst, v[:min(len(v), longest)])
	case int64:
		return resp.AppendInt(dst, v)
	case bool:
		return resp.AppendBool(dst, 2, v)
	case float64:
		return resp.AppendDouble(dst, 2, v)
	case []any:
		dst = resp.AppendArray(dst, len(v))
		for _, element := range v {
			dst = appendValue(dst, element, longest)
		}
		return dst
	case map[any]any:
		dst = resp.AppendArray(dst, 2*len(v))
		for key, element := range v {
			dst = appendValue(appendValue(dst, key, longest), element, longest)
		}
		return dst
	case error:
		return resp.AppendError(dst, v.Error())
	}
	return resp.AppendNull(dst, 2)
}
