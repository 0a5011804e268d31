//go:build !unix

package server

import (
	"math"
	"os"

	"github.com/shirou/gopsutil/v3/process"
)

// processorSeconds returns the processor time of this process, or 0 if it
// cannot be read.
func processorSeconds() (user, system float64) {
	self, err := process.NewProcess(int32(os.Getpid()))
	if err != nil {
		return 0, 0
	}
	times, err := self.Times()
	if err != nil {
		return 0, 0
	}
	return times.User, times.System
}

// descriptorLimit returns a large number, since the limit cannot be read here.
func descriptorLimit() int { return math.MaxInt32 }
