package timeline

import (
	"strings"
	"testing"
	"time"
)

func TestPlaceInASequence(t *testing.T) {
	for text, want := range map[string]Event{
		"failover node=0":             {Next: true, Calm: 3 * time.Second},
		"at=next failover node=0":     {Next: true, Calm: 3 * time.Second},
		"at=next+10s failover node=0": {Next: true, Calm: 10 * time.Second},
		"at=next+0s failover node=0":  {Next: true},
		"at=during failover node=0":   {During: true},
		"at='5s' failover node=0":     {At: 5 * time.Second},
	} {
		e, err := Parse(text)
		if err != nil || e.Next != want.Next || e.Calm != want.Calm || e.During != want.During || e.At != want.At {
			t.Errorf("%q parses as %+v, %v", text, e, err)
		}
		again, err := Parse(Format(e))
		if err != nil || again.Next != e.Next || again.Calm != e.Calm || again.During != e.During {
			t.Errorf("%q is formatted as %q", text, Format(e))
		}
	}
}

func TestMistakesInSequences(t *testing.T) {
	for text, want := range map[string]string{
		"at=next-1s failover node=0":  "such as at=next+10s",
		"at=next10s failover node=0":  "such as at=next+10s",
		"at=next+2h failover node=0":  "at most 1h",
		"failover node=0 at=5s":       "at= must come first",
		"kill node=0 signal=hup":      "want term or kill",
		"kill node=0 binary=./server": "binary= needs for=",
		"exec":                        "want a command after exec",
		"exec run=":                   "one pair of quotes",
		"exec redis-cli …#7c1e":       "put the whole command after exec",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestExecKeepsOnlyTheProgramsName(t *testing.T) {
	for _, c := range []struct{ text, script, shown string }{
		{"exec redis-cli -a s3cret ping", "redis-cli -a s3cret ping", "exec redis-cli"},
		{`at=5s  exec run="redis-cli -a s3cret ping"`, "redis-cli -a s3cret ping", "at=5s exec redis-cli"},
		{"exec /opt/db/bin/mysql -ps3cret", "/opt/db/bin/mysql -ps3cret", "exec mysql"},
		{"exec PASS=s3cret ./drill.sh; true", "PASS=s3cret ./drill.sh; true", "exec drill.sh"},
		{"exec PASS='my s3cret' ./drill.sh", "PASS='my s3cret' ./drill.sh", "exec sh"},
		{`exec PASS=my\ s3cret ./drill.sh`, `PASS=my\ s3cret ./drill.sh`, "exec sh"},
		{"exec cd /srv/s3cret && make drill", "cd /srv/s3cret && make drill", "exec make"},
		{"exec $(echo s3cret)", "$(echo s3cret)", "exec sh"},
		{"exec echo it's\ts3cret\nls", "echo it's\ts3cret\nls", "exec echo"},
	} {
		e, err := Parse(c.text)
		name, digest, _ := strings.Cut(e.Text, hiddenMark)
		if err != nil || e.Script != c.script || name != c.shown || len(digest) != 4 || Hide(e.Text) != e.Text {
			t.Errorf("%q has the script %q and the text %q (%v)", c.text, e.Script, e.Text, err)
		}
	}
	if a, b := Hide("exec redis-cli ping"), Hide("exec redis-cli info"); a == b {
		t.Errorf("two commands are both %q", a)
	}
	if a, b := Hide("exec redis-cli ping"), Hide("exec run='redis-cli ping'"); a != b {
		t.Errorf("one command is both %q and %q", a, b)
	}
}

func TestErrorsQuoteNoArguments(t *testing.T) {
	for _, text := range []string{
		"at=5 exec redis-cli -a s3cret",
		"exec at=5s redis-cli -a s3cret",
		"exec run='redis-cli -a s3cret",
		"exec run=redis-cli -a s3cret",
		"at=5s PASS=s3cret exec ./drill",
		"exce redis-cli -a s3cret",
		"at=5s 'exec' redis-cli -a s3cret",
		"redis-cli -a s3cret ping",
		"exec redis-cli -a s3cret" + strings.Repeat(" x", MaxTextBytes),
	} {
		if e, err := Parse(text); err == nil || strings.Contains(err.Error()+e.Text, "s3cret") {
			t.Errorf("%.40q: %v", text, err)
		}
	}
}
