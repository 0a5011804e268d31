package request

import (
	"testing"

	"slotbench/internal/redis/resp"
)

func TestEvalKeepsKeyAndArguments(t *testing.T) {
	frame := resp.AppendCommand(nil, "EVALSHA", "0123456789012345678901234567890123456789", "1", "{user:7}:limit", "60")
	const keyAt = 4 + 13 + 47 + 7 + 5
	r := Request{Frame: frame, KeyAt: keyAt, KeyLen: 14, Form: &Form{Answers: 1, Script: "return 1"}}
	if string(r.Key()) != "{user:7}:limit" {
		t.Fatalf("bad test setup: keyAt selects %q instead of the key", r.Key())
	}
	if !r.Eval() {
		t.Fatal("Eval returned false for an EVALSHA request")
	}
	want := string(resp.AppendCommand(nil, "EVAL", "return 1", "1", "{user:7}:limit", "60"))
	if string(r.Frame) != want || string(r.Key()) != "{user:7}:limit" {
		t.Errorf("after Eval: frame %q, key %q; want an EVAL with the same key and arguments", r.Frame, r.Key())
	}
}

func TestEvalRefusesOtherCommands(t *testing.T) {
	for _, frame := range []string{"", "*1\r\n$4\r\nPING\r\n", "*2\r\n$7\r\nEVALSHA\r\n", "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n"} {
		r := Request{Frame: []byte(frame), Form: &Form{Script: "return 1"}}
		if r.Eval() {
			t.Errorf("Eval rewrote %q to %q; want it refused", frame, r.Frame)
		}
	}
	for text, want := range map[string]bool{"NOSCRIPT No matching script.": true, "NOSCRIP": false, "ERR": false, "": false} {
		if NoScript([]byte(text)) != want {
			t.Errorf("NoScript(%q) is not %v", text, want)
		}
	}
}

func TestEvalStaysReadOnly(t *testing.T) {
	r := Request{Frame: resp.AppendCommand(nil, "EVALSHA_RO", "0123", "1", "k"), KeyLen: 1, Form: &Form{Script: "return 1"}}
	r.KeyAt = len(r.Frame) - len("k\r\n")
	if want := resp.AppendCommand(nil, "EVAL_RO", "return 1", "1", "k"); !r.Eval() || string(r.Frame) != string(want) {
		t.Errorf("after Eval: frame %q, want %q", r.Frame, want)
	}
}
