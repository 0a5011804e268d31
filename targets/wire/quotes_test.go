package wire

import (
	"testing"

	"slotbench/internal/load/request"
)

func TestUnexpectedArrayIsQuotedWithoutItsStrings(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.answerIn(milli, map[string]string{"b1": "*5\r\n:0\r\n*2\r\n$6\r\nsecret\r\n$-1\r\n+OK\r\n:5\r\n:6\r\n"})
	s.begin(openVisits(1, 1))
	s.run()
	const want = "b expects OK, but got an array of length 5: [0, a string of length 6, null, OK, 5, ...]"
	if got := s.core.book.quotes.All()[request.ClassUnexpected]; got != want {
		t.Errorf("the quote is %q", got)
	}
}

// failingCheck makes GETs whose check fails with this class.
type failingCheck string

func (class failingCheck) Next(r *request.Request) bool {
	setCommand(r, "GET", "a")
	r.Form = &request.Form{Answers: 1, Check: func(*request.Request, []byte) string { return string(class) }}
	return true
}

func TestFailedCheckIsQuoted(t *testing.T) {
	for _, c := range []struct{ class, reply, want string }{
		{"EXEC:ERR", "*3\r\n*1\r\n:0\r\n-ERR no float\r\n-ERR later\r\n", "ERR no float"},
		{request.ClassUnexpected, "*2\r\n:0\r\n:7\r\n", "the workload does not expect an array of length 2: [0, 7]"},
		{request.ClassForeign, "$6\r\nsecret\r\n", ""},
	} {
		s := newSim(t, 1, false, Options{})
		s.answerIn(milli, map[string]string{"a": c.reply})
		s.begin(request.Load{Streams: []request.Stream{{Source: failingCheck(c.class)}}, Connections: 1, Requests: 2})
		s.run()
		if got := s.core.book.quotes.All()[c.class]; got != c.want {
			t.Errorf("%s: the quote is %q, want %q", c.class, got, c.want)
		}
	}
}
