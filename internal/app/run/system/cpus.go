package system

import (
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/base/host"
)

// maxCPU is the highest CPU number that a flag accepts.
const maxCPU = 1023

// ParseCPUs parses a list such as "0,2-3". It returns nil for "".
func ParseCPUs(flag, text string) ([]int, error) {
	cpus, err := host.ParseCPUs(text)
	if err != nil {
		return nil, app.Usagef("%s %q: %w", flag, text, err)
	}
	if len(cpus) > 0 && slices.Max(cpus) > maxCPU {
		return nil, app.Usagef("%s %q: %d is not a CPU that loadgen can pin to: want at most %d", flag, text, slices.Max(cpus), maxCPU)
	}
	return cpus, nil
}
