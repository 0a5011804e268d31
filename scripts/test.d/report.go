package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/testkit"
)

const (
	// shownLines is the most that is printed of a failed test's output: its
	// first and its last lines. A panic has its cause at the top.
	shownLines = 120
	// shownReasons is the number of reasons for skips that the summary names.
	shownReasons = 4
	// reasonColumns keeps the line of a reason within 80 columns.
	reasonColumns = 70
)

// event is a line of go test -json. See go doc test2json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// test names a test, or with an empty name, its package.
type test struct{ pkg, name string }

// tally counts the results of tests, and prints failures as they arrive.
type tally struct {
	out            io.Writer
	running        map[test][]string // the output of each test that has not ended
	passed, failed int
	long, unraced  int             // skipped by testkit.Long and testkit.NoRace
	linuxOnly      int             // skipped by testkit.Linux
	lacking        map[test]string // the reason of each other skip
	failedPackages []string
}

// report reads the events of go test. It prints a line for each package, the
// output of failed tests, and a summary. It returns an error unless tests ran
// and all passed.
func report(events io.Reader, out io.Writer, forbidSkips bool) error {
	t := &tally{out: out, running: map[test][]string{}, lacking: map[test]string{}}
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			t.add(e)
		} else {
			fmt.Fprintf(out, "%s", line)
		}
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
	}
	t.summarize(forbidSkips)
	switch {
	case len(t.failedPackages) > 0:
		return fmt.Errorf("failed: %s", strings.Join(t.failedPackages, ", "))
	case len(t.running) > 0:
		return errors.New("go test ended before its tests did")
	case t.passed == 0:
		return errors.New("no test ran")
	case forbidSkips && len(t.lacking) > 0:
		return errors.New("tests were skipped, which FORBID_SKIPS forbids")
	}
	return nil
}

func (t *tally) add(e event) {
	id := test{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(t.out, e.Output)
	case "output":
		t.running[id] = append(t.running[id], e.Output)
	case "pass", "fail", "skip":
		if e.Test == "" {
			t.endPackage(e)
		} else {
			t.endTest(id, e.Action)
		}
		delete(t.running, id)
	}
}

func (t *tally) endTest(id test, outcome string) {
	t.passOnLaterOutput(id)
	switch outcome {
	case "pass":
		t.passed++
	case "fail":
		t.failed++
		t.printOutput(id)
	case "skip":
		if reason := skipReason(t.running[id]); reason == testkit.LongReason {
			t.long++
		} else if strings.HasPrefix(reason, testkit.NoRaceReason) {
			t.unraced++
		} else if strings.HasPrefix(reason, testkit.LinuxReason) {
			t.linuxOnly++
		} else {
			t.lacking[id] = reason
		}
	}
}

// passOnLaterOutput gives a package the output that has followed a test's success. go test
// attributes it to that test, but it may be the crash or the data race of a parallel one.
func (t *tally) passOnLaterOutput(id test) {
	lines := t.running[id]
	for i, line := range lines {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "--- PASS: ") || strings.HasPrefix(line, "--- SKIP: ") {
			pkg := test{pkg: id.pkg}
			t.running[pkg] = append(t.running[pkg], lines[i+1:]...)
			return
		}
	}
}

func (t *tally) endPackage(e event) {
	switch e.Action {
	case "pass":
		fmt.Fprintf(t.out, "ok    %-48s %5.1f s%s\n", e.Package, e.Elapsed, cpuTime(t.running[test{pkg: e.Package}]))
	case "fail":
		t.failedPackages = append(t.failedPackages, e.Package)
		// After a crash or a timeout, the reason is in the output of a test that never ended.
		for _, id := range slices.SortedFunc(maps.Keys(t.running), compareTests) {
			if id.pkg == e.Package && id.name != "" {
				t.printOutput(id)
			}
		}
		t.printOutput(test{pkg: e.Package})
	}
	maps.DeleteFunc(t.running, func(id test, _ []string) bool { return id.pkg == e.Package })
}

// cpuTime returns the column for the CPU time in a package's output, or "".
func cpuTime(output []string) string {
	for _, line := range output {
		var seconds float64
		if _, err := fmt.Sscanf(line, cpuLine, &seconds); err == nil {
			return fmt.Sprintf(" %6.1f s CPU", seconds)
		}
	}
	return ""
}

// printOutput prints what a test or a package wrote, if it wrote anything.
func (t *tally) printOutput(id test) {
	lines := slices.DeleteFunc(t.running[id], func(line string) bool { return strings.HasPrefix(line, "=== ") })
	if len(lines) == 0 {
		return
	}
	if extra := len(lines) - shownLines; extra > 0 {
		lines = slices.Replace(lines, shownLines/2, shownLines/2+extra, fmt.Sprintf("    … %d more lines …\n", extra))
	}
	fmt.Fprintf(t.out, "---- %s\n%s", strings.TrimSpace(id.pkg+" "+id.name), strings.Join(lines, ""))
}

// logPrefix is what package testing puts before each message of a test.
var logPrefix = regexp.MustCompile(`^\s+\S+\.go:\d+: `)

// skipReason returns the first line of a skipped test's last message.
func skipReason(output []string) string {
	for _, line := range slices.Backward(output) {
		if prefix := logPrefix.FindString(line); prefix != "" {
			return strings.TrimSpace(line[len(prefix):])
		}
	}
	return "no reason given"
}

func (t *tally) summarize(listSkips bool) {
	fmt.Fprintf(t.out, "\n%d passed, %d failed, %d skipped\n", t.passed, t.failed, t.long+t.unraced+t.linuxOnly+len(t.lacking))
	if t.long > 0 {
		fmt.Fprintf(t.out, "%6d  long tests: ./scripts/test --all runs them\n", t.long)
	}
	if t.unraced > 0 {
		fmt.Fprintf(t.out, "%6d  %s\n", t.unraced, testkit.NoRaceReason)
	}
	if t.linuxOnly > 0 {
		fmt.Fprintf(t.out, "%6d  %s\n", t.linuxOnly, testkit.LinuxReason)
	}
	if listSkips {
		for _, id := range slices.SortedFunc(maps.Keys(t.lacking), compareTests) {
			fmt.Fprintf(t.out, "SKIP  %s %s: %s\n", id.pkg, id.name, t.lacking[id])
		}
		return
	}
	counts := map[string]int{}
	for _, reason := range t.lacking {
		gist, _, _ := strings.Cut(reason, ": ")
		counts[gist]++
	}
	reasons := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	others := len(t.lacking)
	for _, reason := range reasons[:min(len(reasons), shownReasons)] {
		fmt.Fprintf(t.out, "%6d  %.*s\n", counts[reason], reasonColumns, reason)
		others -= counts[reason]
	}
	if others > 0 {
		fmt.Fprintf(t.out, "%6d  for other reasons, which FORBID_SKIPS=1 lists\n", others)
	}
	if len(t.lacking) > 0 {
		fmt.Fprintln(t.out, "scripts/peers installs the real servers and clients that these tests need.")
	}
}

func compareTests(a, b test) int {
	return cmp.Or(cmp.Compare(a.pkg, b.pkg), cmp.Compare(a.name, b.name))
}
