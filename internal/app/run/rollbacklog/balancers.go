package rollbacklog

import (
	"fmt"
	"os"
	"path/filepath"

	"slotbench/internal/text/shell"
	"slotbench/targets/admin"
)

// InterruptedBalancers returns the advice of InterruptedBalancer for the logs in the current folder.
func InterruptedBalancers() (advice []string) {
	paths, _ := filepath.Glob("*.jsonl") // can't fail, since the pattern is valid
	for _, path := range paths {
		if text := InterruptedBalancer(path); text != "" {
			advice = append(advice, text)
		}
	}
	return advice
}

// InterruptedBalancer says what to do if a file is the log of a balancer that has not ended its
// last step, or returns "". The log does not say how to log in, so only its command can go on.
func InterruptedBalancer(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	left, _, _ := admin.ReadMoveLog(file) // another kind of file has no steps
	if len(left.Steps) == 0 {
		return ""
	}
	return fmt.Sprintf("analyze balance may have left slots open, says %s.\n"+
		"Unless it is still under way, repeat its command, which closes them first.", shell.Word(path))
}
