package nodes

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// childrenTries limits how often childrenCPU begins again because a child ended
// while it was reading.
const childrenTries = 3

// childrenCPU returns the CPU time of the children of a process on this machine,
// both those that have ended and those that still run. Only Linux tells that;
// elsewhere childrenCPU returns reported, the server's own figure.
func childrenCPU(pid int, reported time.Duration) (sum time.Duration) {
	for range childrenTries {
		ended, ok := endedChildrenCPU(pid)
		if !ok {
			return reported
		}
		sum = ended
		running, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
		for word := range strings.FieldsSeq(string(running)) {
			if child, err := strconv.Atoi(word); err == nil {
				sum += max(0, ProcessCPU(child))
			}
		}
		if again, _ := endedChildrenCPU(pid); again == ended {
			break
		}
	}
	return sum
}

// endedChildrenCPU returns the CPU time of the children that a process has
// waited for.
func endedChildrenCPU(pid int) (sum time.Duration, ok bool) {
	const (
		cutime = 13 // position of the field after the process's name; cstime follows
		tick   = 10 * time.Millisecond
	)
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if err != nil || len(fields) < cutime+2 {
		return 0, false
	}
	for _, field := range fields[cutime : cutime+2] {
		ticks, _ := strconv.Atoi(field)
		sum += time.Duration(ticks) * tick
	}
	return sum, true
}
