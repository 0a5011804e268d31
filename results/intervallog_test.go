package results

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
)

// loggedLoad records ten requests a second. One of its workers is idle for a minute at a time.
func loggedLoad(w io.Writer, seconds int64, flush bool) (Result, error) {
	r := NewRecorder(RecorderOptions{Workers: 3, Ops: []string{"GET"}, Interval: time.Second, TagsOneIn: -1})
	log := r.LogIntervals(w, &Record{Name: "soak"})
	for i := range 10 * seconds {
		q := request.Request{Due: i * 1e8}
		q.Outcome = request.Outcome{Status: request.OK, Written: q.Due + 1, Done: q.Due + 1000*(1+i%977)}
		worker := int(i % 2)
		if i%600 == 7 {
			worker = 2
			q.Status = request.TimedOut
		}
		r.Record(worker, &q)
		if flush && i%10 == 0 {
			_ = log.Flush() // Finish returns the error too
		}
	}
	result := r.Result(request.Tally{End: seconds * 1e9}, 10)
	return result, log.Finish(seconds * 1e9)
}

func TestIntervalLogAgreesWithTheRecord(t *testing.T) {
	var file bytes.Buffer
	want, err := loggedLoad(&file, 600, true)
	if err != nil {
		t.Fatal(err)
	}
	text := file.String()
	if n := strings.Count(text, `"seconds":1,`); n < 600 || want.Intervals[0].Seconds != 4 {
		t.Errorf("%d lines of 1 s, and intervals of %g s in the record; want 600 or more, and 4", n, want.Intervals[0].Seconds)
	}
	got, err := ReadIntervals(&file)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got.Intervals, want.Intervals) {
		t.Error("the intervals differ from those of the record")
	}
	if g, w := got.Totals, want.Totals; g.Requests != 6000 || g.Errors != 10 || g.OpsPerSec != w.OpsPerSec || g.Response.Mean != w.Response.Mean {
		t.Errorf("totals %+v, want %+v", g, w)
	}
	cut, err := ReadIntervals(strings.NewReader(text[:len(text)-20]))
	if err != nil || cut.Totals.Requests != 5990 || !cut.Notices.Has(RunPartial) {
		t.Errorf("a file with half a last line: %v", err)
	}
	for old, damage := range map[string]string{`{"interval"`: `{interval"`, `"intervals_version":1`: `"intervals_version":2`} {
		if _, err := ReadIntervals(strings.NewReader(strings.Replace(text, old, damage, 1))); err == nil {
			t.Errorf("%s was accepted", damage)
		}
	}
}

func TestAKilledRunNamesItsBacklog(t *testing.T) {
	var file strings.Builder
	if _, err := loggedLoad(&file, 60, true); err != nil {
		t.Fatal(err)
	}
	for rate, want := range map[string]bool{"12": false, "13": true} {
		given := strings.NewReplacer(`"rate_per_sec":0`, `"rate_per_sec":`+rate, `"rate_from":""`, `"rate_from":"given"`)
		rec, err := ReadIntervals(strings.NewReader(given.Replace(file.String())))
		if err != nil || strings.Contains(strings.Join(rec.Verdict.Reasons, " "), "only 600 of about") != want {
			t.Errorf("10 of %s requests a second: want a backlog: %v; error: %v", rate, want, err)
		}
	}
}

// A change of this golden file needs a new intervalsVersion.
func TestIntervalLines(t *testing.T) {
	var file strings.Builder
	if _, err := loggedLoad(&file, 2, true); err != nil {
		t.Fatal(err)
	}
	_, lines, _ := strings.Cut(file.String(), "\n")
	testkit.Golden(t, "testdata/intervals-1.jsonl", lines)
}

type fullDisk struct{ writes int }

func (d *fullDisk) Write([]byte) (int, error) {
	d.writes++
	return 0, syscall.ENOSPC
}

func TestTheLoadOutlivesItsLog(t *testing.T) {
	var disk fullDisk
	if result, err := loggedLoad(&disk, 9, true); !errors.Is(err, syscall.ENOSPC) || disk.writes != 1 || result.Totals.Requests != 90 {
		t.Errorf("a full disk: %v after %d writes, with %d requests", err, disk.writes, result.Totals.Requests)
	}
	if _, err := loggedLoad(io.Discard, maxUnlogged+1, false); !errors.Is(err, errLogBehind) {
		t.Errorf("a disk that hangs: %v", err)
	}
}

func FuzzReadIntervals(f *testing.F) {
	var file bytes.Buffer
	if _, err := loggedLoad(&file, 2, true); err != nil {
		f.Fatal(err)
	}
	f.Add(file.Bytes())
	f.Fuzz(func(t *testing.T, text []byte) {
		if rec, err := ReadIntervals(bytes.NewReader(text)); err == nil && (rec.Partial == "" || len(rec.Intervals) > MaxIntervals) {
			t.Errorf("partial %q, %d intervals", rec.Partial, len(rec.Intervals))
		}
	})
}
