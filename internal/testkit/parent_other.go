//go:build !linux

package testkit

import "os/exec"

// endWithThread does nothing, since only Linux can kill a process when its parent dies.
func endWithThread(*exec.Cmd) {}
