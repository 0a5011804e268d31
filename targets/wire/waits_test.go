package wire

import (
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// waiting is a source of requests that consist of SET and WAIT for one key.
type waiting struct {
	made int
	form *request.Form
}

func (s *waiting) Next(r *request.Request) bool {
	if s.made == 4 {
		return false
	}
	s.made++
	r.Frame = resp.AppendCommand(r.Frame[:0], "SET", "akey", "v")
	r.Frame = resp.AppendCommand(r.Frame, "WAIT", "1", "100")
	r.KeyAt, r.KeyLen = strings.Index(string(r.Frame), "akey"), 4
	r.Slot, r.Seq, r.Form, r.Write = slot.Of([]byte("akey")), uint64(s.made), s.form, true
	return true
}

// TestWriteThatWaits checks writes that wait for replicas. A write fails if too
// few replicas have it. Otherwise, the reply to the write determines the
// outcome, as it does without a WAIT.
func TestWriteThatWaits(t *testing.T) {
	refused := func(_ *request.Request, raw []byte) string {
		if string(raw) == "+ODD\r\n" {
			return request.ClassUnexpected
		}
		return ""
	}
	for own, byWaitReply := range map[string]map[string]request.Outcome{
		"+OK\r\n":            {":1\r\n": {Status: request.OK}, ":0\r\n": {Status: request.Failed, Err: request.ClassUnreplicated}},
		"$-1\r\n":            {":2\r\n": {Status: request.Miss}, ":0\r\n": {Status: request.Failed, Err: request.ClassUnreplicated}},
		"+ODD\r\n":           {":1\r\n": {Status: request.Failed, Err: request.ClassUnexpected}},
		"-OOM no memory\r\n": {":1\r\n": {Status: request.Failed, Err: "OOM"}},
	} {
		for waited, want := range byWaitReply {
			s := newSim(t, 1, false, Options{})
			s.serve = func(_ *conn, command []string) (string, int64) {
				if command[0] == "WAIT" {
					return waited, s.now
				}
				return own, s.now
			}
			s.begin(request.Load{Connections: 1, Pipeline: 2, Streams: []request.Stream{
				{Source: &waiting{form: &request.Form{Answers: 2, Replicas: 1, Check: refused}}}}})
			s.run()
			if len(s.ended) != 4 {
				t.Fatalf("replies %q, %q: %d requests ended, want 4", own, waited, len(s.ended))
			}
			for _, r := range s.ended {
				if r.Status != want.Status || r.Err != want.Err {
					t.Errorf("%q, %q: %v %q, want %v %q", own, waited, r.Status, r.Err, want.Status, want.Err)
				}
			}
		}
	}
}
