package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"slotbench/internal/testkit"
)

// The size of the smallest common terminal.
const (
	screenColumns = 80
	screenRows    = 24
)

// invisible matches what leaves no text on a terminal: colours, carriage returns, and
// the beginning of a line that is erased.
var invisible = regexp.MustCompile(`(?m)^.*\r\x1b\[K|\x1b\[[0-9;]*m|\r`)

// inTerminal runs a command line with both outputs on a terminal, and returns the
// text that it leaves there.
func inTerminal(t *testing.T, args ...string) (code int, shown string) {
	t.Helper()
	screen, terminal := testkit.Terminal(t, screenColumns, screenRows)
	written := make(chan []byte)
	go func() {
		text, _ := io.ReadAll(screen) // ends with EIO when the terminal is closed
		written <- text
	}()
	code = execute(args, terminal, terminal, terminal)
	_ = terminal.Close()
	return code, invisible.ReplaceAllString(string(<-written), "")
}

// leftover matches a line of progress that was not erased.
var leftover = regexp.MustCompile(`reading: |searching for|simulating caches|placing the slots`)

// expectOnScreen runs a command line in a terminal. Its report must fit above the
// prompt, and match all patterns.
func expectOnScreen(t *testing.T, args []string, patterns ...string) {
	t.Helper()
	code, shown := inTerminal(t, args...)
	if code != exitOK {
		t.Fatalf("exit %d: %s", code, shown)
	}
	rows := 0
	for line := range strings.Lines(shown) {
		if utf8.RuneCountInString(strings.TrimSuffix(line, "\n")) > screenColumns {
			t.Errorf("a line is wider than the terminal: %s", line)
		}
		if !strings.HasPrefix(line, "analyze: ") { // a message from before the report may scroll away
			rows++
		}
	}
	if rows >= screenRows || leftover.MatchString(shown) {
		t.Errorf("the report has %d lines; want fewer than %d, and no progress:\n%s", rows, screenRows, shown)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(shown) {
			t.Errorf("the screen lacks %s:\n%s", pattern, shown)
		}
	}
}

func TestSummariesFitTheScreen(t *testing.T) {
	var old, now []stored
	for i := range 26 {
		pattern := strings.Repeat(string(rune('g'+i%20)), 3+i/20) + ":%d"
		old = append(old, numbered(pattern, 10, 100*(i+1))...)
		now = append(now, numbered(pattern, 20+7*i, 100*(i+1))...)
	}
	before, after := writeFile(t, "old.rdb", rdbOf(old)), writeFile(t, "new.rdb", rdbOf(now))
	t.Chdir(filepath.Dir(after)) // a suggested command has the path, and is never wrapped
	for _, args := range [][]string{{"keys"}, {"top"}, {"templates"}, {"diff", "--interval", "1h", "--node-memory", "1gb", before}} {
		expectOnScreen(t, append(args, "new.rdb"))
		expect(t, append(args, "new.rdb", "--details"))
	}
	expectOnScreen(t, []string{"plan", "new.rdb", "--nodes", "3", "--add", "1", "--out", "report"})
}

func TestASummaryEndsWithThePageInItsFolder(t *testing.T) {
	dir := t.TempDir()
	list := filepath.Join(dir, "keys.txt")
	if err := os.WriteFile(list, []byte("a\nb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, shown := inTerminal(t, "keys", list, "--out", dir)
	_, page, _ := strings.Cut(shown, "\nReport: ")
	if _, err := os.Stat(strings.TrimSpace(page)); err != nil {
		t.Errorf("%v:\n%s", err, shown)
	}
}
