package wire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// visits makes iterations of three GETs, of the keys a1, b1, c1, a2 and so on. The second expects "+OK".
type visits struct{ seq uint64 }

var visitForms = []*request.Form{
	{Answers: 1, Step: &request.Step{Remaining: 2}},
	{Answers: 1, Step: &request.Step{Remaining: 1, Expectation: "b expects OK", Expects: func(_ *request.Request, raw []byte) bool {
		return string(raw) == "+OK\r\n"
	}}},
	{Answers: 1, Step: &request.Step{}},
}

func (v *visits) Next(r *request.Request) bool {
	setCommand(r, "GET", fmt.Sprintf("%c%d", 'a'+rune(v.seq%3), 1+v.seq/3))
	r.Form = visitForms[v.seq%3]
	v.seq++
	return true
}

func setCommand(r *request.Request, verb, key string) {
	r.Frame = resp.AppendCommand(r.Frame[:0], verb, key)
	r.KeyAt, r.KeyLen = len(r.Frame)-2-len(key), len(key)
	r.Slot = slot.Of(r.Key())
	r.Write = verb != "GET"
}

// openVisits begins n iterations, one each millisecond from 1 ms on.
func openVisits(connections int, n int64) request.Load {
	return request.Load{
		Streams:     []request.Stream{{Source: &visits{}, Schedule: &every{milli, milli}}},
		Connections: connections, Requests: 3 * n,
	}
}

// answerIn makes the servers answer after a time, with "+OK" unless replies has the key.
func (s *sim) answerIn(nanos int64, replies map[string]string) {
	s.serve = func(_ *conn, command []string) (string, int64) {
		if reply, has := replies[command[1]]; has && command[0] == "GET" {
			return reply, s.now + nanos
		}
		return "+OK\r\n", s.now + nanos
	}
}

// transcript lists the requests as KEY@WRITTEN in milliseconds, and the end of each iteration.
func (s *sim) transcript() string {
	return strings.Join(lists.Map(s.ended, func(r request.Request) string {
		text := fmt.Sprintf("%s@%d", r.Key(), r.Written/milli)
		if it := r.Iteration; it.Ended {
			text += fmt.Sprintf(" (%s after %d steps, %d ms)", r.Status, it.Reached, it.Nanos/milli)
		}
		return text
	}), " ")
}

func TestIterations(t *testing.T) {
	const null = "$-1\r\n"
	for _, c := range []struct {
		name    string
		nodes   int
		load    request.Load
		replies map[string]string
		fills   bool
		stopAt  int64
		want    string
	}{
		{name: "they overlap, on several nodes", nodes: 3, load: openVisits(4, 2),
			want: "a1@1 a2@2 b1@11 b2@12 c1@21 (ok after 3 steps, 30 ms) c2@22 (ok after 3 steps, 30 ms)"},
		{name: "the older one goes first, and the wait of the other counts", load: openVisits(1, 2),
			want: "a1@1 b1@11 c1@21 (ok after 3 steps, 30 ms) a2@31 b2@41 c2@51 (ok after 3 steps, 59 ms)"},
		{name: "an error", load: openVisits(4, 2), replies: map[string]string{"a1": "-ERR no\r\n"},
			want: "a1@1 (failed after 1 steps, 10 ms) a2@2 b2@12 c2@22 (ok after 3 steps, 30 ms)"},
		{name: "a null fails only a step that expects", load: openVisits(1, 1), replies: map[string]string{"a1": null, "b1": null},
			want: "a1@1 b1@11 (failed after 2 steps, 20 ms)"},
		{name: "each step has the drain time for its reply", load: openVisits(1, 1), replies: map[string]string{"b1": ""},
			want: "a1@1 b1@11 (cut-off after 2 steps, 2010 ms)"},
		{name: "fills are part of them", load: openVisits(4, 1), replies: map[string]string{"a1": null, "c1": null}, fills: true,
			want: "a1@1 a1@11 b1@21 c1@31 c1@41 (ok after 3 steps, 50 ms)"},
		{name: "an interrupt sends no further step", load: openVisits(1, 1), stopAt: 15 * milli,
			want: "a1@1 b1@11"},
		{name: "a limit of requests splits none", load: request.Load{Streams: []request.Stream{{Source: &visits{}}}, Connections: 1, Requests: 4},
			want: "a1@0 b1@10 c1@20 (ok after 3 steps, 30 ms) a2@30 b2@40 c2@50 (ok after 3 steps, 30 ms)"},
		{name: "a client waits after each, also after a failure", replies: map[string]string{"b1": ":0\r\n"},
			load: request.Load{Streams: []request.Stream{{Source: &visits{}, Waits: fixedWaits{5 * milli, 100 * milli}}}, Connections: 1, Nanos: 130 * milli},
			want: "a1@5 b1@15 (failed after 2 steps, 20 ms) a2@125 b2@135 c2@145 (ok after 3 steps, 30 ms)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSim(t, max(1, c.nodes), c.nodes > 1, Options{})
			s.answerIn(10*milli, c.replies)
			if c.fills {
				c.load.Refill = func(_ int, missed, next *request.Request) bool {
					setCommand(next, "SET", string(missed.Key()))
					return true
				}
			}
			if c.stopAt > 0 {
				s.at(c.stopAt, func() { s.core.stop("interrupted", s.now) })
			}
			s.begin(c.load)
			s.run()
			if got := s.transcript(); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			if s.core.queuedBytes != 0 || s.core.pending != 0 {
				t.Errorf("%d bytes are still queued, and %d requests pending", s.core.queuedBytes, s.core.pending)
			}
		})
	}
}

func TestUnexpectedNullIsQuotedAndCountsAsMiss(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.answerIn(milli, map[string]string{"b1": "$-1\r\n"})
	s.begin(openVisits(1, 1))
	s.run()
	if got := s.core.book.quotes.All()[request.ClassUnexpected]; got != "b expects OK, but got null" {
		t.Errorf("the quote is %q", got)
	}
	if found := s.ended[1].Lookups.Found(); found.Misses != 1 || found.Hits != 0 {
		t.Errorf("the step has the lookups %+v, want one miss", found)
	}
}

// All first steps have a connection here, so only the later ones can reach the limit.
func TestLaterStepsCountTowardTheQueueLimit(t *testing.T) {
	s := newSim(t, 1, false, Options{QueueBytes: 100 * (flightBytes + frameBytes)})
	s.serve = func(*conn, []string) (string, int64) { return "", 0 }
	s.begin(openVisits(200, 200))
	s.run()
	if !strings.Contains(s.core.aborted, targets.ClassQueue) || len(s.ended) != 51 {
		t.Errorf("the phase ended with %q after %d iterations, want a full queue after 51", s.core.aborted, len(s.ended))
	}
}

type fixedWaits struct{ first, later int64 }

func (w fixedWaits) First() int64           { return w.first }
func (w fixedWaits) After(request.Op) int64 { return w.later }

func TestEachClientKeepsItsWaitTime(t *testing.T) {
	const clients, end = 30, 500 * milli
	s := newSim(t, 1, false, Options{})
	s.answerIn(milli, nil)
	load := closedLoad(clients, 1, 1000)
	load.Nanos = end
	var want []int64
	for i := range int64(clients) {
		waits := fixedWaits{first: i * 7 % clients * milli, later: (20 + 3*i) * milli}
		load.Streams[i].Waits = waits
		for due := s.now + waits.first; due < end; due += milli + waits.later {
			want = append(want, due)
		}
	}
	s.begin(load)
	s.run()
	slices.Sort(want)
	if got := lists.Map(s.ended, func(r request.Request) int64 { return r.Written }); !slices.Equal(got, want) {
		t.Errorf("requests were written at\n%v, want\n%v", got, want)
	}
	if s.now > end+milli || s.core.lastDone < end {
		t.Errorf("the phase ended at %d and counts until %d, want both at %d", s.now, s.core.lastDone, end)
	}
}
