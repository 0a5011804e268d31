package main

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/testkit"
)

// TestAnonymize checks that the output has the same histograms of keys, bytes
// and operations as the original, and none of the original's words.
func TestAnonymize(t *testing.T) {
	testkit.Long(t)
	var text strings.Builder
	text.WriteString("key,bytes,ops,type,ttl\n")
	for i := range 2000 {
		fmt.Fprintf(&text, "customer:%d,%d,%d,string,-1\n\"basket:{shopper%d}:a,b\",70,1,hash,90\n", 4_000_000+i*7, 10+i%50, i%3, 700_000+i%100)
	}
	code, shared, stderr := analyze(t, text.String(), "anonymize", "-", "--secret", "s")
	if code != exitOK || strings.Contains(shared, "customer") || strings.Contains(shared, "basket") || strings.Contains(shared, "shopper") {
		t.Fatalf("exit %d, %s: %.200s", code, stderr, shared)
	}
	var reports [2]keys.Report
	for i, input := range []string{text.String(), shared} {
		code, stdout, stderr := analyze(t, input, "keys", "-", "--format", "json", "--slots", "1024,32768", "--top", "0")
		if err := json.Unmarshal([]byte(stdout), &reports[i]); err != nil || code != exitOK {
			t.Fatalf("exit %d, %s, %v", code, stderr, err)
		}
	}
	if !reflect.DeepEqual(reports[0].BySlots, reports[1].BySlots) || !reflect.DeepEqual(reports[0].Values.Types, reports[1].Values.Types) {
		t.Error("the anonymized keys differ from the originals in their slots or types")
	}
	if code, _, stderr := analyze(t, "1339518083.107412 [0 127.0.0.1:60866] \"get\" \"x\"\n", "anonymize", "-"); code != exitFailed || !strings.Contains(stderr, "log of operations") {
		t.Errorf("MONITOR log as input: exit %d, stderr %s; want it rejected", code, stderr)
	}
}

// TestAnonymizeLines checks that keys containing newlines are not split.
func TestAnonymizeLines(t *testing.T) {
	code, stdout, stderr := analyze(t, "\"somewhat\\nlonger\"\nplainkeys\n", "anonymize", "-", "--secret", "s")
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	if code != exitOK || len(lines) != 2 || !strings.HasPrefix(lines[0], `"`) || !strings.Contains(lines[0], `\n`) || len(lines[1]) != len("plainkeys:123456") {
		t.Errorf("exit %d, %s: %q", code, stderr, lines)
	}
}

// TestAnonymizeWritesNoFormula checks that keys like formulas become text, and are read back in their slots.
func TestAnonymizeWritesNoFormula(t *testing.T) {
	const keys = "=1+2\n@a\n-5\n'b\n+{c}\n_=1+2\n"
	_, shared, _ := analyze(t, keys, "anonymize", "-", "--format", "csv")
	for line := range strings.Lines(strings.TrimPrefix(shared, "key\n")) {
		if line[0] != '_' {
			t.Errorf("the cell %q does not begin with an underscore", line)
		}
	}
	slots := func(input string, flags ...string) []string {
		_, rows, _ := analyze(t, input, append([]string{"dump", "-", "--format", "jsonl"}, flags...)...)
		return regexp.MustCompile(`"slot":\d+`).FindAllString(rows, -1)
	}
	if got, want := slots(shared, "--input", "csv"), slots(keys); len(want) != 6 || !slices.Equal(got, want) {
		t.Errorf("the slots are %v, want %v", got, want)
	}
}
