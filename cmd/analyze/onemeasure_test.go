package main

import (
	"strings"
	"testing"
)

func TestTablesFollowTheHeadline(t *testing.T) {
	// Node 0 has most keys, in slot 3300. Node 1 has most bytes, in slot 15495.
	const list = "key,bytes\n{b}1,20\n{b}2,30\n{b}3,50\n{a}1,900\n"
	report := func(format string, more ...string) string {
		out, _ := analyzeOK(t, list, append([]string{"keys", "-", "--nodes", "2", "--top", "1", "--format", format}, more...)...)
		return strings.Join(strings.Fields(out), " ")
	}
	answer, details, _ := strings.Cut(report("markdown"), "<summary>Details</summary>")
	if !strings.Contains(answer, "1.800 by bytes") || !strings.Contains(answer, "| key pattern |") || strings.Contains(details, "█") {
		t.Errorf("want the skew and the key patterns above the fold, and no bars:\n%s\n%s", answer, details)
	}
	if !strings.Contains(answer, "| 900 | 90.0 % | 1.800 |") {
		t.Errorf("want the nodes above the fold:\n%s", answer)
	}
	for _, want := range []string{"| 15495 | 1 | 1 | 900 | 90.0 % |", "| `a` | 15495 | 1 | 900 | 90.0 % |"} {
		if !strings.Contains(details, want) {
			t.Errorf("the details lack %q:\n%s", want, details)
		}
	}
	for _, format := range []string{"csv-nodes", "csv-slots", "csv-tags"} {
		if got, want := report(format), report(format, "--by", "keys"); got != want {
			t.Errorf("%s is not by keys: got %s, want %s", format, got, want)
		}
	}
}

func TestOneKeyIsSingular(t *testing.T) {
	expect(t, []string{"keys", writeKeys(t, numbered("user:%d", 1, 10))}, "1 key takes")
}
