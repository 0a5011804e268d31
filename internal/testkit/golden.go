package testkit

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite bool

func init() {
	if testing.Testing() { // scripts/test.d imports this package too
		flag.BoolVar(&rewrite, "rewrite", false, "write the golden files anew; commit only a difference that you can explain")
	}
}

// Golden fails the test unless got equals the content of the file at path. With
// the flag -rewrite, it writes got to the file instead.
func Golden[T ~string | ~[]byte](t testing.TB, path string, got T) {
	t.Helper()
	if want := ReadGolden(t, path, got); want != string(got) {
		t.Errorf("%s differs. If the change is right, run the test with -rewrite.\n%s", path, difference(want, string(got)))
	}
}

// ReadGolden returns the content of the golden file at path, for a test that
// compares with a tolerance. With the flag -rewrite, it first writes got there.
func ReadGolden[T ~string | ~[]byte](t testing.TB, path string, got T) string {
	t.Helper()
	if rewrite {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v; -rewrite creates the file", err)
	}
	return string(want)
}

// maxShownLines limits each side of a difference.
const maxShownLines = 40

// difference shows two texts without the lines that both begin and end with.
func difference(want, got string) string {
	before := strings.SplitAfter(want, "\n")
	after := strings.SplitAfter(got, "\n")
	first := 1
	for len(before) > 0 && len(after) > 0 && before[0] == after[0] {
		before = before[1:]
		after = after[1:]
		first++
	}
	for len(before) > 0 && len(after) > 0 && before[len(before)-1] == after[len(after)-1] {
		before = before[:len(before)-1]
		after = after[:len(after)-1]
	}
	var b strings.Builder
	fmt.Fprintf(&b, "from line %d (- file, + test):\n", first)
	show := func(sign string, lines []string) {
		for _, line := range lines[:min(len(lines), maxShownLines)] {
			fmt.Fprintf(&b, "%s %s\n", sign, strings.TrimSuffix(line, "\n"))
		}
		if len(lines) > maxShownLines {
			fmt.Fprintf(&b, "%s and %d more lines\n", sign, len(lines)-maxShownLines)
		}
	}
	show("-", before)
	show("+", after)
	return b.String()
}
