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

func TestErrorClasses(t *testing.T) {
	dial := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	for _, c := range []struct {
		err  error
		word string
	}{
		{dial, targets.ClassRefused},
		{fmt.Errorf("redis: %w", dial), targets.ClassRefused},
		{&net.OpError{Op: "read", Err: syscall.ECONNRESET}, targets.ClassReset},
		{&net.OpError{Op: "write", Err: syscall.EPIPE}, targets.ClassReset},
		{io.EOF, targets.ClassClosed},
		{&net.OpError{Op: "read", Err: timeout{}}, targets.ClassConnTimeout},
		{&net.OpError{Op: "dial", Err: errors.New("no route")}, targets.ClassConnFailed},
		{errors.New("something"), targets.ClassOther},
		{goredis.ErrPoolTimeout, targets.ClassOther},
	} {
		if errorClass(c.err) != c.word {
			t.Errorf("errorClass(%v) = %q, want %q", c.err, errorClass(c.err), c.word)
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
