package main

import (
	"io"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/internal/text/output"
)

func TestLineOfSeveralTestsPrintsOneTable(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	var out strings.Builder
	line := append(strings.Fields("redis-benchmark -t set,get -n 50 -c 1 -- --format markdown --out tests --target"), "reference --nodes 1")
	if code := execute(line, &out, io.Discard); code != exitOK {
		t.Fatalf("exit code %d:\n%s", code, &out)
	}
	answer, _, _ := strings.Cut(out.String(), "<details>")
	if strings.Count(answer, "\n| SET ") != 1 || strings.Count(answer, "\n| GET ") != 1 || strings.Contains(out.String(), "\n# ") {
		t.Errorf("want one report, with a row for each test:\n%s", &out)
	}
	if stored := (storedResult{line: "report tests"}).print(t, output.Markdown); stored != out.String() {
		t.Errorf("loadgen report prints another report:\n%s", stored)
	}
}
