package live

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"
)

// watched returns what a Line prints while work runs on a simulated clock.
func watched(t *testing.T, terminal bool, work func(l *Line, interrupt func())) string {
	var out bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		l := New(&out)
		l.Terminal = terminal
		defer l.Start(ctx)()
		work(l, interrupt)
	})
	return out.String()
}

// pass lets simulated time pass, and ends between two updates of the line.
func pass(d time.Duration) { time.Sleep(d + time.Millisecond) }

// lastDrawn returns the last line that a terminal has shown.
func lastDrawn(out string) string {
	out = strings.TrimSuffix(out, eraseLine)
	return out[strings.LastIndex(out, eraseLine)+len(eraseLine):]
}

func TestTimeLeft(t *testing.T) {
	for want, work := range map[string]func(*Line, func()){
		"measuring  25 %  30s left": func(l *Line, _ func()) {
			l.Watch(Timed("measuring", 40*time.Second))
			pass(10 * time.Second)
		},
		"connecting  for 10s": func(l *Line, _ func()) {
			l.Watch(Step("connecting"))
			pass(10 * time.Second)
		},
		"waiting, then working  50 %  10s left": func(l *Line, _ func()) {
			l.Watch(Step("waiting, then working"))
			pass(time.Minute)
			l.Watch(Timed("waiting, then working", 20*time.Second))
			pass(10 * time.Second)
		},
		"run 3 of 5, about 20s left: b: loading  for 10s": func(l *Line, _ func()) {
			l.SetSeries(Counted("run", 2, 5, time.Now().Add(-20*time.Second), "b"))
			l.Watch(Step("loading"))
			pass(10 * time.Second)
		},
		"overdue: loading  for 10s": func(l *Line, _ func()) {
			l.SetSeries(Series{Count: "overdue", Left: 5 * time.Second})
			l.Watch(Step("loading"))
			pass(10 * time.Second)
		},
		"stopping: restoring  for 10s": func(l *Line, interrupt func()) {
			l.SetSeries(Series{Count: "run 1 of 9", Left: time.Hour})
			interrupt()
			l.Watch(Step("restoring"))
			pass(10 * time.Second)
		},
	} {
		if got := lastDrawn(watched(t, true, work)); got != want {
			t.Errorf("the line is %q, want %q", got, want)
		}
	}
}

func TestOtherOutputErasesTheLine(t *testing.T) {
	got := watched(t, true, func(l *Line, _ func()) {
		l.SetCommand("working")
		pass(patience)
		fmt.Fprint(l.Stderr(), "Go on? ")
		pass(2 * time.Minute)
		fmt.Fprintln(l.Stderr())
		pass(drawEvery)
		fmt.Fprintln(l.Stdout(l.stderr), "result")
		pass(2 * time.Minute)
	})
	want := eraseLine + "working" + eraseLine + "Go on? \n" + eraseLine + "working  for 2m1s" + eraseLine + "result\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLogGetsAPlainLineEachMinute(t *testing.T) {
	got := watched(t, false, func(l *Line, _ func()) {
		l.SetCommand("waiting for the next round")
		end := l.Watch(Timed("measuring", 200*time.Second))
		pass(150 * time.Second)
		end()
		pass(2 * time.Minute)
	})
	if want := "00:01:00Z measuring  30 %  2m20s left\n00:02:00Z measuring  60 %  1m20s left\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMutedLineShowsNothing(t *testing.T) {
	for _, terminal := range []bool{true, false} {
		if got := watched(t, terminal, func(l *Line, _ func()) {
			l.Mute()
			l.Watch(Step("measuring"))
			pass(2 * time.Minute)
		}); got != "" {
			t.Errorf("got %q", got)
		}
	}
}

func TestLineFitsEveryWidth(t *testing.T) {
	series := Series{Count: "run 3 of 10", Name: "reference --strategy key-by-key", Left: 100 * time.Second}
	status := Status{Step: "measuring", Count: "slot 94 of 1,000", Details: []string{"p99 12 µs"}}
	for width := 1; width < 140; width++ {
		if line := format(series, status, "3s left", width); utf8.RuneCountInString(line) >= width {
			t.Errorf("%q does not fit %d columns", line, width)
		}
	}
	want := "run 3 of 10, about 1m40s left: reference…: measuring  slot 94 of 1,000  3s left"
	if got := format(series, status, "3s left", 80); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEmptyLogFileGetsAnEarlyLine(t *testing.T) {
	for _, c := range []struct {
		takes         time.Duration
		message, want string
	}{
		{4 * time.Second, "", ""},
		{50 * time.Second, "", "00:00:05Z copying  for 5s\n"},
		{50 * time.Second, "loading\n", "loading\n"},
	} {
		log, err := os.Create(filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		synctest.Test(t, func(t *testing.T) {
			l := New(log)
			defer l.Start(t.Context())()
			l.SetCommand("copying")
			fmt.Fprint(l.Stderr(), c.message)
			pass(c.takes)
		})
		if got, _ := os.ReadFile(log.Name()); string(got) != c.want {
			t.Errorf("after %s, the log is %q, want %q", c.takes, got, c.want)
		}
	}
}
