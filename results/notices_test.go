package results

import (
	"slices"
	"testing"
)

func TestOldRecordsGetNotices(t *testing.T) {
	rec, err := Unmarshal([]byte(`{"schema": 1, "checks": [
		{"level": "warning", "text": "node a:1 stalled for 900 µs"},
		{"level": "warning", "text": "node a:2 stalled for 1.5 ms"},
		{"level": "note", "text": "something else"},
		{"level": "warning", "text": "requests failed: OOM"}]}`))
	if err != nil || len(rec.Notices) != 4 {
		t.Fatalf("got %+v, %v", rec, err)
	}
	n := rec.Notices
	if !n[0].Same(n[1]) || n[0].Same(n[2]) || len(n.Serious()) != 3 || !n.Has(RequestsFailed) || rec.ErrorExamples != "OOM" {
		t.Errorf("got %+v", n)
	}
}

func TestAStoredRecordHasAllNotices(t *testing.T) {
	rec := new(Record)
	rec.Notify(notComputable.New("a"), lateReplies.New("b"))
	rec.Partial = "interrupted"
	rec.Harm = []string{"d"}
	for range 2 { // storing a record again adds nothing
		text, err := Marshal(rec)
		if err == nil {
			rec, err = Unmarshal(text)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"not_computable", "late_replies", "run_partial", "target_harmed"}; len(rec.Notices) != len(want) || !slices.Equal(rec.Notices.Codes(), want) {
		t.Errorf("got %+v, want %q", rec.Notices, want)
	}
}
