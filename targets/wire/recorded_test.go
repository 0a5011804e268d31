package wire

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

type recordedCommand struct {
	name   string
	sender request.Sender
}

// recordedSource makes its commands in turn.
type recordedSource struct {
	left []recordedCommand
	last request.Sender
}

func (s *recordedSource) Sender() request.Sender { return s.last }

func (s *recordedSource) Next(r *request.Request) bool {
	if len(s.left) == 0 {
		return false
	}
	r.Frame = resp.AppendCommand(r.Frame[:0], s.left[0].name)
	s.last = s.left[0].sender
	s.left = s.left[1:]
	return true
}

// TestRecordedClients has a server that needs 5 ms to accept a connection and 1 ms for a
// reply, and never answers BLOCK.
func TestRecordedClients(t *testing.T) {
	const milli = 1_000_000
	s := newSim(t, 1, false, Options{})
	s.accept = func(*conn) (string, int64) { return "", 5 * milli }
	var got []string
	s.serve = func(k *conn, command []string) (string, int64) {
		got = append(got, fmt.Sprintf("%s on %d at %d", strings.Join(command, " "), k.client, s.now/milli))
		if command[0] == "BLOCK" {
			return "+OK\r\n", 3600_000 * milli
		}
		return "+OK\r\n", s.now + milli
	}
	blocking := request.Sender{Link: request.Link{Use: request.Blocking}}
	source := &recordedSource{left: []recordedCommand{
		{name: "A"}, {"B", request.Sender{Joins: true}}, {"BLOCK", blocking}, {"BLOCK", blocking},
		{name: "C"}, {"D", request.Sender{Link: request.Link{DB: 3}}},
	}}
	s.begin(request.Load{Streams: []request.Stream{{Source: source}}, Recorded: true, Connections: 1, Pipeline: 1})
	s.run()
	const want = "A on 0 at 5, B on 0 at 5, C on 0 at 6, BLOCK on 1 at 11, BLOCK on 1 at 11, SELECT 3 on 2 at 12, D on 2 at 13"
	if got := strings.Join(got, ", "); got != want {
		t.Errorf("the server got\n%s, want\n%s", got, want)
	}
	for _, r := range s.ended {
		if r.Status != request.OK || r.ResponseNanos() != milli {
			t.Errorf("%q: %s after %d ns, want a reply after 1 ms", r.Frame, r.Status, r.ResponseNanos())
		}
	}
	if r := s.core.recorded; len(s.ended) != 4 || r.waits != 1 || r.unserved != 1 || s.now > 2*blockedGraceNanos {
		t.Errorf("%d recorded, %d waiting and %d unserved at %d ns; want 4, 1 and 1 soon after the grace", len(s.ended), r.waits, r.unserved, s.now)
	}
}
