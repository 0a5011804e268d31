package traffic

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// A line of these logs is "CLIENT WORDS…", and want has the numbers of the lines.
var gatherCases = map[string]struct{ log, want string }{
	"transactions":        {"a MULTI; b MULTI; a GET k; b GET l; c GET m; a GET n; b EXEC; a EXEC; a GET k", "012573648"},
	"scripts":             {"a EVAL s 1 k; b EVAL s 1 l; c GET k; lua INCR l; lua INCR k; lua TTL l; lua TTL k", "0461352"},
	"scripts on one key":  {"a EVAL s 1 k; b EVAL s 1 k; lua INCR k; lua TTL k; lua INCR k; lua TTL k", "023145"},
	"undeclared keys":     {"a EVAL s 1 k; b EVAL t 0; c PING; lua GET l; lua GET k", "04132"},
	"NOSCRIPT":            {"a EVALSHA s 1 k; a EVAL t 1 k; b PING; lua GET k", "0132"},
	"a queued script":     {"a MULTI; a EVAL s 1 k; b PING; lua GET k; a EXEC", "01342"},
	"the ends of the log": {"lua GET k; a EXEC; a MULTI; a GET k; b PING; a GET l", "012354"},

	// An added EXEC has the number of the line after it.
	"a WATCH that holds":   {"a WATCH k; a MULTI; a GET k; b PING; a GET l; a EXEC", "012453"},
	"an abort, a retry":    {"a WATCH k; a MULTI; a WATCH k; a MULTI; a GET k; b PING; a EXEC", "01223465"},
	"an abort, no retry":   {"a WATCH k; a MULTI; a GET k; b PING; a GET l", "012234"},
	"an abort, a script":   {"a MULTI; a UNWATCH; b PING; a EVAL s 1 k; b PING; lua GET k; a MULTI", "01123546"},
	"a WATCH that is over": {"a WATCH k; a UNWATCH; a MULTI; a GET k; b PING; a GET l", "012354"},
}

func numberedLog(lines, stamp string) (log string) {
	for i, line := range strings.Split(lines, "; ") {
		words := strings.Fields(line)
		log += fmt.Sprintf("%s [%d %s] \"%s\"\n", stamp, i, words[0], strings.Join(words[1:], `" "`))
	}
	return log
}

func TestGather(t *testing.T) {
	for name, c := range gatherCases {
		dragonfly := numberedLog(c.log, "1.1000006")
		var merged strings.Builder
		out := bufio.NewWriter(&merged)
		if err := Merge(out, []Source{{Log: strings.NewReader(dragonfly), Stamps: StampsFrom(true)}}); err != nil || out.Flush() != nil {
			t.Fatal(err)
		}
		for log, want := range map[string]string{dragonfly: c.want, merged.String(): c.want, numberedLog(c.log, "1.000000"): "012345678"[:strings.Count(dragonfly, "\n")]} {
			r, err := NewReader(bufio.NewReader(strings.NewReader(log)), Options{HeadBytes: 1000, MaxLineBytes: 1000})
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			for record, err := r.Next(); err == nil; record, err = r.Next() {
				got += fmt.Sprint(record.Command.DB)
			}
			if got != want {
				t.Errorf("%s: the order is %s, want %s of\n%s", name, got, want, log)
			}
		}
	}
}

func TestOnlyAnAbortedTransactionGetsAnEXEC(t *testing.T) {
	for name, c := range map[string]struct{ early, late, want string }{
		"aborted":       {"a WATCH k; a MULTI; a GET k", "a GET k", "WATCH MULTI EXEC GET GET"},
		"a slow client": {"a WATCH k; a MULTI", "a GET k; a EXEC", "WATCH MULTI GET EXEC"},
		"a slow server": {"a MULTI; a GET k", "a GET k; a EXEC", "MULTI GET GET EXEC"},
	} {
		log := numberedLog(c.early, "1.1000006") + numberedLog(c.late, "5.1000006")
		gathered, _ := io.ReadAll(Gather(bufio.NewReader(strings.NewReader(log)), StampsFrom(true)))
		var names []string
		for line := range strings.Lines(string(gathered)) {
			names = append(names, strings.Split(line, `"`)[1])
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestGatherDoesNotWaitForever(t *testing.T) {
	for _, later := range []string{
		numberedLog("b PING", "3.1000006"), strings.Repeat(numberedLog("b ECHO "+strings.Repeat("x", maxGatherBytes/8), "1.1000006"), 9),
	} {
		rest := strings.NewReader("unread")
		log := io.MultiReader(strings.NewReader(numberedLog("a EVAL s 0", "1.1000006")+later), rest)
		if _, err := Gather(bufio.NewReader(log), StampsFrom(true)).ReadByte(); err != nil || rest.Len() == 0 {
			t.Errorf("an idle client holds back the log after %.40s (%v)", later, err)
		}
	}
}

func FuzzGatherKeepsEachLine(f *testing.F) {
	for _, c := range gatherCases {
		f.Add(numberedLog(c.log, "1.1000006") + "bad\n" + numberedLog(c.log, "1.1000006") + "cut")
	}
	linesOf := func(log string) []string {
		mayBeAdded := func(line string) bool { return strings.HasSuffix(line, "] \"EXEC\"\n") }
		return slices.DeleteFunc(slices.Sorted(strings.Lines(log)), mayBeAdded)
	}
	f.Fuzz(func(t *testing.T, log string) {
		got, err := io.ReadAll(Gather(bufio.NewReader(iotest.HalfReader(strings.NewReader(log))), StampsFrom(true)))
		if err != nil || len(got) < len(log) || !slices.Equal(linesOf(string(got)), linesOf(log)) {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
