package workloads

import "testing"

func TestMaySetTTL(t *testing.T) {
	const family = "families: [{name: k, key: 'k:%d'}]\n"
	for file, want := range map[string]bool{
		`commands: {send: [{command: "SET {key} {value}"}, {command: "INCR n:{n}"}, {command: "DEL {key}"}]}`: false,
		`commands: {send: [{command: "set {key} {value} ex 5"}]}`:                                             true,
		`commands: {send: [{command: "psetex {key} 5 v"}]}`:                                                   true,
		`commands: {send: [{command: "HEXPIRE {key} 5 FIELDS 1 f"}]}`:                                         true,
		`commands: {send: [{command: "EVAL redis.call(ARGV[1],KEYS[1],5) 1 {key} EXPIRE"}]}`:                  true,
		family + `operations: [{command: SET}, {command: DEL}]`:                                               false,
		family + `operations: [{command: SET, ttl: 5s}]`:                                                      true,
		"families: [{name: k, key: 'k:%d', ttl: 5s}]\noperations: [{command: GET}]":                           true,
	} {
		if got := compileLines(t, "keys: 10\n"+file, Options{}).MaySetTTL(); got != want {
			t.Errorf("%s: got %t, want %t", file, got, want)
		}
	}
}

func TestWhichLinesMayDeleteKeys(t *testing.T) {
	for line, want := range map[string]bool{
		"GET {key}":                 false,
		"SET {key} {value}":         false,
		"HSET {key} f {value}":      false,
		"INCR {key}":                false,
		"SET {key} {value} PXAT 1":  true,
		"DEL {key}":                 true,
		"LPOP {key}":                true,
		"RENAME {key} other":        true,
		"SINTERSTORE {key} a b":     true,
		"FCALL remove 1 {key}":      true,
		"XADD {key} MAXLEN 0 * f v": false, // an empty stream stays
	} {
		w := compileLines(t, "keys: 10\ncommands: {send: [{command: \""+line+"\"}]}", Options{})
		if got := w.Effects(0).Deletes; got != want {
			t.Errorf("%s: got %t, want %t", line, got, want)
		}
	}
}

func TestAPreloadMayLetFieldsExpire(t *testing.T) {
	for preload, want := range map[string]bool{"HSETEX {key} EX 2 FIELDS 1 f a": true, "HSET {key} f a": false} {
		file := "keys: 10\n" + `commands: {send: [{command: "HGETALL {key}"}]}` + "\n" + `preload: [{send: [{command: "` + preload + `"}]}]`
		if got := compileLines(t, file, Options{}).ExpiresElements(); got != want {
			t.Errorf("%s: got %t, want %t", preload, got, want)
		}
	}
}
