//go:build !linux

package testkit

import "os/exec"

// EndWithParent does nothing, since only Linux can kill a process when its parent dies.
func EndWithParent(*exec.Cmd) {}
