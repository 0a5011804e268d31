package testkit

import (
	"os/exec"
	"syscall"
)

// EndWithParent makes the kernel kill a command's process if the test program dies first.
func EndWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
