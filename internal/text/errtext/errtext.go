// Package errtext words errors for users. Go's errors about files, connections and numbers
// name system calls and functions, as in "dial tcp …: connect: connection refused". Code
// wraps them with %w as they are, and whoever prints an error calls Of.
package errtext

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

// Of returns the message of an error, with plain words in place of Go's.
func Of(err error) string { return reword(err.Error(), err) }

// reword replaces the parts of a message that stem from err, or from the errors that it wraps.
func reword(message string, err error) string {
	if err == context.Canceled { // only a signal ends a command's context
		return strings.ReplaceAll(message, err.Error(), "interrupted")
	}
	switch e := err.(type) {
	case *fs.PathError:
		if strings.Contains(message, e.Path+": "+e.Error()) { // the message names the file already
			return strings.ReplaceAll(message, e.Error(), e.Err.Error())
		}
		verb := cmp.Or(fileVerbs[e.Op], "open")
		return strings.ReplaceAll(message, e.Error(), fmt.Sprintf("cannot %s %s: %v", verb, e.Path, e.Err))
	case *exec.Error:
		return strings.ReplaceAll(message, e.Error(), fmt.Sprintf("cannot start %s: %v", e.Name, cmp.Or(errors.Unwrap(e.Err), e.Err)))
	case *net.OpError:
		if e.Op == "dial" {
			message = beforeDial(e).ReplaceAllString(message, "$1$2")
		}
		return strings.ReplaceAll(message, e.Error(), ofConnection(e))
	case *strconv.NumError:
		return strings.ReplaceAll(message, e.Error(), fmt.Sprintf("%q is not a valid number", e.Num))
	case interface{ Unwrap() error }:
		return reword(message, e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, part := range e.Unwrap() {
			message = reword(message, part)
		}
	}
	return message
}

// fileVerbs says what an operation of package os does. All others open a file.
var fileVerbs = map[string]string{
	"mkdir": "create the folder", "chdir": "enter", "read": "read", "remove": "remove", "fork/exec": "start",
	"write": "write", "sync": "write", "close": "write",
}

// beforeDial matches a failure to connect together with what callers put before it: the
// address once more, and a command that was never sent.
func beforeDial(e *net.OpError) *regexp.Regexp {
	addr := regexp.QuoteMeta(fmt.Sprint(e.Addr))
	needless := `(?:(?:node |connect to |\w+://)?` + addr + `: |[A-Z]{2,}(?: [\w-]+)?: )*`
	return regexp.MustCompile(`(?m)(^|: )` + needless + `(` + regexp.QuoteMeta(e.Error()) + `)`)
}

func ofConnection(e *net.OpError) string {
	reason := e.Err
	if call, ok := errors.AsType[*os.SyscallError](e); ok {
		reason = call.Err
	}
	lookup, isLookup := errors.AsType[*net.DNSError](e)
	switch {
	case isLookup:
		return fmt.Sprintf("cannot find the address of %s (%s): check the name", lookup.Name, lookup.Err)
	case e.Op == "listen" && e.Addr == nil:
		return fmt.Sprintf("cannot listen on %v", reason) // which names the address
	case e.Addr == nil:
		return reason.Error()
	case e.Op == "listen":
		return fmt.Sprintf("cannot listen on %s: %v", e.Addr, reason)
	case e.Timeout():
		return fmt.Sprintf("%s did not answer in time", e.Addr)
	case e.Op != "dial":
		return fmt.Sprintf("the connection to %s broke: %v", e.Addr, reason)
	case reason == syscall.ECONNREFUSED || reason == syscall.ENOENT: // the latter for a Unix socket
		return fmt.Sprintf("nothing listens on %s: check the address, and that the server runs", e.Addr)
	}
	return fmt.Sprintf("cannot connect to %s: %v", e.Addr, reason)
}
