package request

import (
	"slices"
	"testing"

	"slotbench/internal/redis/keyspec"
)

type outcomeLog []Outcome

func (l *outcomeLog) Record(_ int, r *Request) { *l = append(*l, r.Outcome) }

func pieceOf(seq uint64, key string, o Outcome) *Request {
	return &Request{Seq: seq, Frame: []byte(key), KeyLen: len(key), Form: &Form{Pieces: 2}, Outcome: o}
}

func TestPiecesAreJoined(t *testing.T) {
	var got outcomeLog
	j := &joiner{next: &got}
	j.Record(0, pieceOf(1, "a", Outcome{Status: Miss, Written: 2, Done: 5, BytesIn: 10}))
	j.Record(0, pieceOf(2, "a", Outcome{Status: Failed, Err: "OOM", Node: 2, Written: 3, Done: 6}))
	j.Record(0, pieceOf(3, "a", Outcome{Written: 4, Done: 7}))
	j.Record(1, pieceOf(1, "b", Outcome{Written: 1, Done: 8, BytesIn: 20, Moved: 1}))
	j.Record(0, pieceOf(2, "b", Outcome{Status: Unsent, Done: 9}))
	surplus := j.finish()
	want := outcomeLog{
		{Written: 1, Done: 8, BytesIn: 30, Moved: 1, Lookups: NewLookups(keyspec.Found{Hits: 1, Misses: 1})},
		{Status: Failed, Err: "OOM", Node: 2, Written: 3, Done: 9, Lookups: got[1].Lookups},
		{Written: 4, Done: 7, Lookups: NewLookups(keyspec.Found{Hits: 1})},
	}
	if !slices.Equal(got, want) || surplus != 1 {
		t.Errorf("got\n%+v and %d surplus pieces, want\n%+v and 1", got, surplus, want)
	}
}

func TestASlowNodeGetsNoMoreThanItsShare(t *testing.T) {
	var got outcomeLog
	j := &joiner{next: &got}
	slow := 0
	for seq := range uint64(1000) {
		j.Record(0, pieceOf(seq, "a", Outcome{Node: 0, Done: 1}))
		j.Record(0, pieceOf(seq, "b", Outcome{Node: 1, Done: 2}))
		slow += int(got[seq].Node)
	}
	if slow < 450 || slow > 550 {
		t.Errorf("%d of 1000 requests count for the slow node, want half", slow)
	}
}
