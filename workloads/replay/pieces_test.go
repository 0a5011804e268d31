package replay

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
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

func TestOnlyConfinedLearnedCommandsAreSent(t *testing.T) {
	second := []keyspec.Position{{Place: "fixed", First: 2, Last: 2, Step: 1, Writes: true}}
	keyspec.Learn([]keyspec.Description{{Name: "NEW.PUT", Keys: second, Confined: true}, {Name: "NEW.RUN", Keys: second}})
	trace := surveyed(t, Options{}, logOf("0 a new.put v k; 9000 a new.run v l"))
	var keys []string
	visit(t, trace, func(r *request.Request) { keys = append(keys, string(r.Key())) })
	counts, _ := trace.Counts()
	if d := counts.Departures; !slices.Equal(keys, []string{"k"}) || len(d) != 1 || d[0].Command != "NEW.RUN" || d[0].Treatment != Dropped {
		t.Errorf("sent the keys %q, with %v", keys, d)
	}
}
