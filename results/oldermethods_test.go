package results

import (
	"bytes"
	"maps"
	"testing"
)

func TestSchema1GetsItsMethods(t *testing.T) {
	const (
		none    = -1 // the method has no number
		slotMap = `"skew": {"method": "slot map"}, `
		marks   = `"with_redirected": true, "without_later": true`
	)
	during := func(samples string) string {
		return slotMap + `"migrations": [{"with_redirected": true}], "events": [{"during": {"requests": 1000, "samples": ` + samples + `}}]`
	}
	for name, c := range map[string]struct {
		fields string
		others Methods // than those of the last release with schema 1
	}{
		"all marks":           {slotMap + `"migrations": [{"slots": 1, "batch": 5, "mover": "groups-6", ` + marks + `}]`, nil},
		"no event":            {`"name": "mixed"`, nil},
		"the mover of 0.15.0": {slotMap + `"migrations": [{"batch": 5, "mover": "groups-4, batch=5", ` + marks + `}]`, Methods{MethodMover: 4}},
		"the first name":      {slotMap + `"migrations": [{"batch": 5, "mover": "groups", ` + marks + `}]`, Methods{MethodMover: 1}},
		"no name":             {slotMap + `"migrations": [{"batch": 5, ` + marks + `}]`, Methods{MethodMover: 0}},
		"few later requests":  {during("1200"), Methods{MethodMoveEnd: 1, MethodDuring: none}},
		"many later requests": {during("1300"), Methods{MethodMoveEnd: 1, MethodDuring: 1}},
		"a MOVED": {
			slotMap + `"migrations": [{"redirects": {"moved": 1}}]`, Methods{MethodMoveEnd: 1, MethodDuring: none, MethodRedirects: 1},
		},
		"no mark": {`"migrations": [{"slots": 1}]`, Methods{
			MethodMoveStart: 1, MethodMoveEnd: 1, MethodDuring: none, MethodRedirects: none, MethodBytes: 1, MethodSkew: skewAcrossEvent,
		}},
		"an outage":  {`"events": [{"outage": {}}]`, Methods{MethodSkew: skewAcrossEvent}},
		"a new node": {`"nodes": [{}, {"joined": true}]`, Methods{MethodSkew: skewAcrossJoin, MethodKeySkew: skewAcrossJoin}},
		"a prefix":   {`"config": {"key_prefix": "slotbench:1:"}`, Methods{MethodSkew: skewOfPrefix, MethodKeySkew: skewOfPrefix}},
		"databases": {
			`"notices": [{"code": "trace_altered", "subject": "databases"}]`, Methods{MethodSkew: skewOfDatabases, MethodKeySkew: skewOfDatabases},
		},
	} {
		want := Methods{
			MethodMover: 6, MethodMoveStart: 2, MethodMoveEnd: 2, MethodDuring: 2, MethodRedirects: 2, MethodBytes: 2, MethodSkew: 5, MethodKeySkew: 5,
		}
		maps.Copy(want, c.others)
		maps.DeleteFunc(want, func(_ Method, number int) bool { return number == none })
		if rec := readTwice(t, `{"schema": 1, `+c.fields+`}`); !maps.Equal(rec.Methods, want) {
			t.Errorf("%s: got %v, want %v", name, rec.Methods, want)
		}
	}
}

func TestSchema1LosesItsSecrets(t *testing.T) {
	rec := readTwice(t, `{"schema": 1, "command": ["loadgen", "--server-arg", "requirepass hunter2"],
		"config": {"server_args": ["requirepass hunter2"], "system_flags": ["--driver-option=password=hunter2"]},
		"flags": [{"name": "server-arg", "value": "requirepass hunter2", "words": ["--server-arg", "requirepass hunter2"]}]}`)
	if text, _ := Marshal(rec); bytes.Contains(text, []byte("hunter2")) || bytes.Count(text, []byte("SECRET")) != 5 {
		t.Errorf("got %s", text)
	}
}

func TestAForkInSchema1DoubtsNoMetric(t *testing.T) {
	rec := readTwice(t, `{"schema": 1, "checks": [{"level": "warning", "text": "it forked"}],
		"notices": [{"code": "server_forked", "severity": "warning", "metrics": ["p99"], "text": "it forked"}]}`)
	if len(rec.Notices) != 1 || len(rec.Notices[0].Metrics) > 0 {
		t.Errorf("got %+v", rec.Notices)
	}
}

// readTwice reads a record, and checks that storing it and reading it again changes nothing.
func readTwice(t *testing.T, stored string) (rec *Record) {
	t.Helper()
	texts := [][]byte{[]byte(stored)}
	for i := range 2 {
		var err error
		if rec, err = Unmarshal(texts[i]); err != nil {
			t.Fatal(err)
		}
		text, err := Marshal(rec)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, text)
	}
	if rec.Schema != Schema || !bytes.Equal(texts[1], texts[2]) {
		t.Errorf("%s is first stored as\n%s\nand then as\n%s", stored, texts[1], texts[2])
	}
	return rec
}
