package harm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
)

// note adds a line to the transcript.
func (r *round) note(format string, args ...any) {
	r.noting.Lock()
	defer r.noting.Unlock()
	r.notes = append(r.notes, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// transcript returns the notes of the round, and the output of its programs.
func (r *round) transcript() string {
	r.noting.Lock()
	defer r.noting.Unlock()
	text := r.title() + "\n" + strings.Join(r.notes, "\n") + "\n"
	for _, c := range r.commands {
		text += shorten(clutter.ReplaceAllString(c.String(), "")) + "\n"
	}
	return text
}

// exitCodes returns the exit codes of the round's programs, in the order of their starts.
// They show how many of the programs refused their work.
func (r *round) exitCodes() []int { return lists.Map(r.commands, (*command).Code) }

// shorten removes the middle of a long text, and the ends of long lines.
func shorten(text string) string {
	const kept, width = 20, 300 // lines to keep at each end, and bytes to keep of a line
	lines := strings.Split(text, "\n")
	if more := len(lines) - 2*kept; more > 0 {
		lines = slices.Concat(lines[:kept], []string{fmt.Sprintf("… %d lines …", more)}, lines[len(lines)-kept:])
	}
	for i, line := range lines {
		lines[i] = line[:min(len(line), width)]
	}
	return strings.Join(lines, "\n")
}

// clutter matches the flags for the fronts, and the colour codes that redis-cli
// writes even if its output is not a terminal.
var clutter = regexp.MustCompile(" --map [0-9.:=]+|\x1b\\[[0-9;]*m")
