// Package storedline rewrites the command lines that earlier releases of loadgen have stored.
// A sweep resumes by parsing its stored line again, and reports print such lines to repeat.
package storedline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/text/shell"
)

// renamed maps the flags of earlier releases to today's.
var renamed = map[string]string{"--rounds": "--runs", "--warm-up": "--warmup", "--output": "--out", "--slo": "--gate"}

// Rewrite returns a stored line with today's flags. slots is the number of slots that the run
// has migrated by --migrate or by default.
func Rewrite(stored []string, slots int) []string {
	line := slices.Clone(stored)
	for i, word := range line {
		if word == "--" { // the options of another program follow
			break
		}
		flag, _, _ := strings.Cut(word, "=")
		isOwn := flag == "--slo" && slices.Contains(line[:i], "capacity")
		if today, found := renamed[flag]; found && !isOwn {
			word = today + word[len(flag):]
		}
		if system, err := shell.Split(word); err == nil && len(system) > 1 && find(system, "migrate-at") != nil {
			word = shell.Join(withMigrateEvent(system, 0))
		}
		line[i] = strings.ReplaceAll(word, "io-engine io_uring", "io-engine epoll")
	}
	return withMigrateEvent(line, slots)
}

// setting is a flag that is given or varied in the words line[from:to].
type setting struct {
	from, to int
	values   []string
}

// find returns the last setting of a flag in a line, or nil.
func find(line []string, name string) *setting {
	for i, word := range slices.Backward(line) {
		flag, value, isJoined := strings.Cut(word, "=")
		to := i + 1
		if !isJoined && to < len(line) {
			value = line[to]
			to++
		}
		if flag == "--"+name {
			return &setting{i, to, []string{value}}
		}
		if list, found := strings.CutPrefix(value, name+"="); found && flag == "--vary" {
			return &setting{i, to, strings.Split(list, ",")}
		}
	}
	return nil
}

// withMigrateEvent returns a line with an event in place of --migrate-at and --migrate. slots
// counts if the line lacks the latter. It returns the line as it is if no event says the same:
// both flags are varied, a system has its own --migrate, or the number of slots is unknown.
func withMigrateEvent(line []string, slots int) []string {
	at := find(line, "migrate-at")
	count := find(line, "migrate")
	if count == nil && slots > 0 {
		count = &setting{values: []string{strconv.Itoa(slots)}}
	}
	hasOwn := func(system string) bool {
		return find(strings.Fields(system), "migrate") != nil && strings.Contains(system, " ")
	}
	if at == nil || count == nil || min(len(at.values), len(count.values)) > 1 || slices.ContainsFunc(line, hasOwn) {
		return line
	}
	var events []string
	for _, share := range ascending(at.values) {
		for _, n := range ascending(count.values) {
			events = append(events, fmt.Sprintf("at=%.10g%% migrate slots=%.0f", 100*share, n))
		}
	}
	words := []string{"--event", events[0]}
	if len(events) > 1 {
		words = []string{"--vary", "event=" + strings.Join(events, ",")}
	}
	if len(count.values) > 1 { // the order of --vary matters
		at, count = count, at
	}
	var rewritten []string
	for i, word := range line {
		switch {
		case i == at.from:
			rewritten = append(rewritten, words...)
		case !at.covers(i) && !count.covers(i):
			rewritten = append(rewritten, word)
		}
	}
	return rewritten
}

func (s *setting) covers(i int) bool { return i >= s.from && i < s.to }

// ascending returns numbers in the order in which a sweep has measured them.
func ascending(texts []string) (numbers []float64) {
	for _, text := range texts {
		n, _ := strconv.ParseFloat(strings.TrimSpace(text), 64) // the flag has accepted it
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	return numbers
}
