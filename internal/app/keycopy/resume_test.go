package keycopy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/testkit"
)

// TestResume interrupts copies at random times while the source changes. At the
// end, the source no longer changes. After one more copy, source and target
// must be equal.
func TestResume(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	source, target := start(t), start(t)
	source.fill(4)
	target.Text("SET", "theirs", "v")
	o := mirroring(t)
	from, to := Running(source.nodes()), target.nodes()
	random := rand.New(rand.NewPCG(1, 2))
	for range 12 {
		o.Progress = new(Progress)
		ctx, cancel := context.WithCancelCause(context.Background())
		interrupted := errors.New("interrupted")
		after := int64(random.IntN(400))
		writer := peer.Dial(t, source.addr)
		go func() {
			for n := 0; o.Progress.Keys.Load()+o.Progress.Unchanged.Load() < after && n < 1500; n++ {
				key := "expires:" + strconv.Itoa(n%60)
				writer.Do("SET", key, strconv.Itoa(n))
				writer.Do("DEL", "new:"+strconv.Itoa(n-5))
				writer.Do("SET", "new:"+strconv.Itoa(n), "v")
			}
			cancel(interrupted)
		}()
		if _, err := Copy(ctx, from, to, o); err != nil && !errors.Is(err, interrupted) {
			t.Fatal(err)
		}
		<-ctx.Done()
	}
	o.Progress = nil
	s := mustCopy(t, from, to, o)
	if target.Text("GET", "theirs") != "v" {
		t.Error("a key that only the target had is gone")
	}
	target.Value("DEL", "theirs")
	compare(t, source, target)
	if again := mustCopy(t, from, to, o); again.Keys != 0 || again.Unchanged != s.Keys+s.Unchanged {
		t.Errorf("after copy %+v, repeating it gave %+v; want all keys unchanged", s, again)
	}
}

// TestResumeFromLog starts copies whose logs end at different points. Each is a
// point at which a copy may be killed.
func TestResumeFromLog(t *testing.T) {
	source, target := start(t), start(t)
	source.Text("MSET", "written", "new", "begun", "new", "theirs", "new")
	from, to := Running(source.nodes()), target.nodes()
	begin := LogLine{Event: EventBegin, Schema: 1, Source: from.Names(), Target: []string{target.addr}}
	old := rdb.FingerprintOf(rdb.AppendDump(nil, rdb.TypeString, []byte("old")))
	key := func(name string) []LogKey { return []LogKey{{Name: []byte(name), Sum: 5, Value: old}} }
	for _, test := range []struct {
		name  string
		lines []LogLine
		want  string // the target's values of the keys "written", "begun", "gone" and "theirs", or the error
	}{
		{"no keys in the log", nil, `already has the key "theirs"`},
		{"a batch was begun but not finished", []LogLine{{Event: EventWrite, Batch: 1, Keys: append(key("begun"), key("theirs")...)}}, "new new  new"},
		{"a key was logged as kept", []LogLine{
			{Event: EventWrite, Batch: 1, Keys: key("theirs")}, {Event: EventKept, Keys: key("theirs")}, {Event: EventWritten, Batch: 1},
		}, `already has the key "theirs"`},
		{"a key that is gone", []LogLine{
			{Event: EventWrite, Batch: 1, Keys: append(key("gone"), key("theirs")...)}, {Event: EventWritten, Batch: 1},
		}, "new new  new"},
	} {
		target.Text("FLUSHALL")
		target.Text("MSET", "theirs", "old")
		if strings.Contains(test.name, "gone") {
			target.Text("SET", "gone", "old")
		}
		path := filepath.Join(t.TempDir(), "log")
		text := begin.Append(nil)
		for i := range test.lines {
			text = test.lines[i].Append(text)
		}
		text = append(text, `{"event":"writ`...)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Copy(context.Background(), from, to, Options{Log: path, Delete: true})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%s %s %s %s", target.Value("GET", "written").Text, target.Value("GET", "begun").Text, target.Value("GET", "gone").Text, target.Value("GET", "theirs").Text)
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

// TestEmptiedSource starts a copy again after the source has lost its data.
func TestEmptiedSource(t *testing.T) {
	source, target := start(t), start(t)
	source.Text("MSET", "a", "v", "b", "v")
	o := mirroring(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	source.Text("FLUSHALL")
	if _, err := Copy(context.Background(), Running(source.nodes()), target.nodes(), o); err == nil || !strings.Contains(err.Error(), "copied before (2)") {
		t.Errorf("Copy from an emptied source: got %v, want an error about the lost keys", err)
	}
	if left := target.Text("DBSIZE"); left != "2" {
		t.Errorf("%s of 2 keys are left on the target", left)
	}
}

func TestLogOfAnotherCopy(t *testing.T) {
	source, target, other := start(t), start(t), start(t)
	o := Options{Log: filepath.Join(t.TempDir(), "log")}
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	if _, err := Copy(context.Background(), Running(source.nodes()), other.nodes(), o); err == nil || !strings.Contains(err.Error(), "To begin another log, pass --log") {
		t.Errorf("Copy with the log of another copy: got %v, want a refusal", err)
	}
}

// TestOtherFileAsLog names files that a copy must neither truncate nor continue.
func TestOtherFileAsLog(t *testing.T) {
	source, target := start(t), start(t)
	source.Text("SET", "a", "v")
	snapshot := LogLine{Event: EventBegin, Schema: LogSchema, Source: []string{snapshotFile}, Target: []string{target.addr}}
	for _, text := range []string{
		"a note",
		"a note\nof two lines",
		`{"event":"begin","schema":1,"nodes":["h:1"]}` + "\n" + `{"event":"mo`,
		string(snapshot.Append(nil)),
	} {
		o := logged(t)
		if err := os.WriteFile(o.Log, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		refused(t, Running(source.nodes()), target.nodes(), o, "To begin another log")
		if now := testkit.ReadFile(t, o.Log); string(now) != text {
			t.Errorf("the file %q now holds %q", text, now)
		}
	}
	target.wantKeys(0)

	o := logged(t)
	if err := os.WriteFile(o.Log, []byte(`{"event":"begin","sch`), 0o600); err != nil { // a killed copy has left that
		t.Fatal(err)
	}
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
}
