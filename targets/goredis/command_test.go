package goredis

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/targets"
)

func TestErrorClassesAndRetries(t *testing.T) {
	dial := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	for _, c := range []struct {
		err   error
		word  string
		again bool // whether go-redis may send the command again
	}{
		{dial, targets.ClassRefused, true},
		{fmt.Errorf("redis: %w", dial), targets.ClassRefused, true},
		{&net.OpError{Op: "read", Err: syscall.ECONNRESET}, targets.ClassReset, false},
		{&net.OpError{Op: "write", Err: syscall.EPIPE}, targets.ClassReset, false},
		{io.EOF, targets.ClassClosed, false},
		{&net.OpError{Op: "read", Err: timeout{}}, targets.ClassConnTimeout, false},
		{&net.OpError{Op: "dial", Err: errors.New("no route")}, targets.ClassConnFailed, true},
		{errors.New("something"), targets.ClassOther, false},
		{goredis.ErrPoolTimeout, targets.ClassOther, true},
		{goredis.Nil, targets.ClassOther, true},
		{nil, "", false},
	} {
		if c.err != nil && errorClass(c.err) != c.word {
			t.Errorf("errorClass(%v) = %q, want %q", c.err, errorClass(c.err), c.word)
		}
		cmd := &command{Cmd: &goredis.Cmd{}}
		cmd.SetErr(c.err)
		if cmd.NoRetry() == c.again {
			t.Errorf("after error %v: retry allowed = %v, want %v", c.err, !cmd.NoRetry(), c.again)
		}
	}
	for text, want := range map[string]string{
		"WRONGTYPE Operation": "WRONGTYPE", "ERR": "ERR", "": targets.ClassOther, " x": targets.ClassOther,
		"\x01bad": targets.ClassOther, string(make([]byte, 100)): targets.ClassOther,
	} {
		if got := targets.AnswerClass(text); got != want {
			t.Errorf("AnswerClass(%q) = %q, want %q", text, got, want)
		}
	}
}

type timeout struct{}

func (timeout) Error() string   { return "i/o timeout" }
func (timeout) Timeout() bool   { return true }
func (timeout) Temporary() bool { return true }
