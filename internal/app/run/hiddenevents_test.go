package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/timeline"
)

func TestHideEvents(t *testing.T) {
	const event = "exec redis-cli -a s3cret ping"
	shown := timeline.Hide(event)
	for _, c := range []struct{ typed, want []string }{
		{[]string{"--event", event}, []string{"--event", shown}},
		{[]string{"--event=" + event}, []string{"--event=" + shown}},
		{[]string{"--events", event}, []string{"--events", shown}},
		{[]string{`local:redis --event "` + event + `" -c 5`}, []string{"local:redis --event '" + shown + "' -c 5"}},
		{[]string{"--vary", "event=" + event + ",add-node"}, []string{"--vary", "event=" + shown + ",add-node"}},
		{[]string{`--vary=event="migrate slots=1,2", ` + event}, []string{`--vary=event="migrate slots=1,2",` + shown}},
		{[]string{"--vs=--event '" + event + "'"}, []string{"--vs=--event '" + shown + "'"}},
	} {
		hidden, programs, err := HideEvents(c.typed)
		if err != nil || !slices.Equal(hidden, c.want) {
			t.Errorf("%q becomes %q (%v), want %q", c.typed, hidden, err, c.want)
		}
		if e, err := programs.Parse(shown); err != nil || e.Script != "redis-cli -a s3cret ping" {
			t.Errorf("%q: the event comes back as %+v, %v", c.typed, e, err)
		}
	}
	others := []string{"--name", "exec test", "--command", "exec", "--event", "at=1s kill node=0", `local:redis --event "command node=0 run=exec"`}
	if hidden, programs, err := HideEvents(others); err != nil || !slices.Equal(hidden, others) || len(programs) > 0 {
		t.Errorf("a line without a program becomes %q, %v", hidden, err)
	}
	if _, err := (HiddenEvents{}).Parse(shown); err == nil {
		t.Error("the text of a record is run as a program")
	}
}

func TestCommandsWithOneDigestAreNotMixedUp(t *testing.T) {
	first := map[string]string{}
	for i := 0; ; i++ {
		text := fmt.Sprint("exec sleep ", i)
		if other, collides := first[timeline.Hide(text)]; collides {
			if _, _, err := HideEvents([]string{"--event", other, "--event", text}); err == nil {
				t.Errorf("%q would run in place of %q", text, other)
			}
			if _, _, err := HideEvents([]string{"--event", text, "--event", text}); err != nil {
				t.Errorf("the same command twice: %v", err)
			}
			return
		}
		first[timeline.Hide(text)] = text
	}
}

func FuzzHideEvents(f *testing.F) {
	f.Add("-a")
	f.Add(`--eval "it's" \ `)
	f.Fuzz(func(t *testing.T, arguments string) {
		const secret = "s3cret"
		if strings.Contains(arguments, secret) || strings.ContainsFunc(arguments, func(r rune) bool { return r < ' ' }) {
			return
		}
		event := "exec tool " + arguments + " " + secret
		for _, typed := range [][]string{{"--event", event}, {"local:redis " + timeline.JoinWords([]string{"--event", event})}} {
			if hidden, _, _ := HideEvents(typed); strings.Contains(strings.Join(hidden, " "), secret) {
				t.Errorf("%q becomes %q", typed, hidden)
			}
		}
	})
}

func TestHarmlessErrorsStayWhole(t *testing.T) {
	for message, args := range map[string][]string{
		"driver exec:python3 mine.py: exit status 2": {"--driver", "exec:python3 mine.py"},
		"driver exec:./mine: exit status 2":          {"local:redis --driver='exec:./mine'"},
		"--command 'EXEC GET a': too many arguments": {"--command=EXEC GET a"},
	} {
		if shown := WithoutCommands(message, args); shown != message {
			t.Errorf("%q becomes %q", message, shown)
		}
	}
	if _, _, err := HideEvents([]string{"--vary", "event=exec true,migrate slot=100"}); err != nil {
		t.Errorf("the sweep cannot name the wrong option: %v", err)
	}
}

func FuzzWithoutCommands(f *testing.F) {
	f.Add("-a")
	f.Add(`--eval "it's" \ `)
	f.Fuzz(func(t *testing.T, arguments string) {
		const secret = "s3cret"
		if strings.Contains(arguments, secret) || strings.ContainsFunc(arguments, func(r rune) bool { return r < ' ' || r > '~' }) {
			return
		}
		argument := "exec tool " + arguments + " " + secret
		for _, format := range []string{"--gate %q: want more", "--vary %s: want more"} {
			if shown := WithoutCommands(fmt.Sprintf(format, argument), []string{argument}); strings.Contains(shown, secret) {
				t.Errorf("%q becomes %q", argument, shown)
			}
		}
	})
}
