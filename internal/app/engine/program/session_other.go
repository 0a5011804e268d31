//go:build !unix

package program

import (
	"errors"
	"os"
	"os/exec"
)

var errUnsupported = errors.New("running a program needs Linux or macOS")

// Check returns an error, since commands cannot be run on this system.
func Check(string) error { return errUnsupported }

type session struct{}

func startSession(string, []string, *os.File) (*exec.Cmd, *session, error) {
	return nil, nil, errUnsupported
}

func (*session) interrupt() {}
func (*session) kill()      {}
func (*session) release()   {}
