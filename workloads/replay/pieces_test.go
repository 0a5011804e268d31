package replay

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/request"
)

func TestPiecesAndDepartures(t *testing.T) {
	log := logOf("0 a mset {x}1 v y v {x}2 v; 1 a get k; 100 a multi; 101 a del k l; 102 a get m; 103 a exec; " +
		"200 a brpop k l 0; 300 a info; 400 a nosuch k; 9000 a mget k l")
	trace := surveyed(t, Options{UntilNanos: 9e6}, log)
	var got []string
	visit(t, trace, func(r *request.Request) {
		if r.Form != nil {
			got = append(got, fmt.Sprintf("%d:%s/%d", r.Seq, r.Key(), r.Form.Pieces))
		}
	})
	if got, want := strings.Join(got, " "), "1:{x}1/2 1:y/2 3:k/3 3:l/3 3:m/3"; got != want {
		t.Errorf("the pieces are %s, want %s", got, want)
	}
	slots := string(skipCrossSlot)
	want := []Departure{
		{"MSET", Split, slots, 1, 2}, {"MULTI", Split, slots, 1, 3}, {"BRPOP", Dropped, slots, 1, 0},
		{"INFO", LeftOut, string(skipAdmin), 1, 0}, {"NOSUCH", Dropped, "unknown command", 1, 0},
	}
	if counts, _ := trace.Counts(); !slices.Equal(counts.Departures, want) || counts.Dealt != 3 || counts.Ended {
		t.Errorf("got %+v, want 3 requests before the end, and %v", counts, want)
	}
}
