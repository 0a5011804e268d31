package request

import (
	"fmt"
	"slices"
	"testing"

	"slotbench/internal/redis/resp"
)

// numbered is a source of GET 1, GET 2 and so on. It ends after `most`
// requests; 0 means never.
type numbered struct{ made, most int }

func (s *numbered) Next(r *Request) bool {
	s.made++
	r.Frame = resp.AppendCommand(r.Frame[:0], "GET", fmt.Sprint(s.made))
	return s.most == 0 || s.made <= s.most
}

// every is a schedule with a fixed interval between due times.
type every struct{ next, distance int64 }

func (s *every) Next() int64 {
	s.next += s.distance
	return s.next - s.distance
}

func TestFeedOrdersRequestsByDueTime(t *testing.T) {
	load := Load{Nanos: 100, Requests: 25, Streams: []Stream{
		{Source: &numbered{}, Schedule: &every{0, 10}},
		{Source: &numbered{}, Schedule: &every{5, 10}},
		{Source: &numbered{most: 2}, Schedule: &every{5, 1}},
	}}
	f := NewFeed(load)
	rs := []*Request{{}, {}, {}}
	if n := f.Take(rs, -1); n != 1 || rs[0].Due != 0 {
		t.Fatalf("%d requests, the first due at %d; want only the next one, due at 0", n, rs[0].Due)
	}
	var dues []int64
	for now := int64(7); ; now += 7 {
		n := f.Take(rs, now)
		if n == 0 {
			break
		}
		for _, r := range rs[:n] {
			dues = append(dues, r.Due)
		}
	}
	// The streams may make 9, 8 and 8 requests, but the third one ends after 2.
	want := []int64{5, 5, 6, 10, 15, 20, 25, 30, 35, 40, 45, 50, 55, 60, 65, 70, 75, 80}
	if !slices.Equal(dues, want) {
		t.Errorf("due at\n%v, want\n%v", dues, want)
	}
	if n := f.Take(rs, 1000); n != 0 {
		t.Errorf("%d requests were made after the end", n)
	}
}

func TestFeedEndsWithThePhase(t *testing.T) {
	f := NewFeed(Load{Nanos: 30, Streams: []Stream{{Source: &numbered{}, Schedule: &every{0, 10}}}})
	var r Request
	for _, want := range []bool{true, true, false} { // the requests at 0 and 10 are overdue, the one at 20 is not
		if got := f.Overdue(&r, 15); got != want {
			t.Errorf("Overdue = %v (request due at %d), want %v", got, r.Due, want)
		}
	}
	if n := f.Take([]*Request{&r}, 0); n != 1 || r.Due != 20 {
		t.Errorf("got %d requests, due at %d; want one, due at 20", n, r.Due)
	}
	if n := f.Take([]*Request{&r}, 1000); n != 0 {
		t.Errorf("got a request due at %d, after the end of the phase", r.Due)
	}
}

func TestKeyPosition(t *testing.T) {
	args := []string{"EVAL", string(make([]byte, 1234)), "1", "key", "value", "key"}
	frame := resp.AppendCommand(nil, args...)
	for want := range args {
		at := 0
		for i := range want + 1 {
			at = len(frame) - len(resp.AppendCommand(nil, args[i:]...)) + len(resp.AppendArray(nil, len(args)-i))
		}
		at += len(fmt.Sprintf("$%d\r\n", len(args[want])))
		list := make([][]byte, len(args))
		for i, arg := range args {
			list[i] = []byte(arg)
		}
		if got := (&Request{KeyAt: at}).KeyPosition(list); got != want {
			t.Errorf("KeyPosition for offset %d = %d, want %d", at, got, want)
		}
	}
}
