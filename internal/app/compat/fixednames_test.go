package compat

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWritesFixedNames(t *testing.T) {
	for line, want := range map[string]bool{
		"memtier": true,
		"memtier --command HSET~__key__~f~__data__":          true,
		"memtier --key-prefix user: --ratio 0:1":             true, // it writes nothing
		"memtier --key-prefix user:":                         false,
		"memtier --key-prefix counter:":                      false, // redis-benchmark's counters have twelve digits
		"memtier --key-prefix key:":                          false,
		"memtier --command LPUSH~jobs~__data__":              false,
		"benchmark -r 100":                                   true,
		"benchmark -r 100 lpush mylist __rand_int__":         true,
		"benchmark -r 100 set key:__rand_int__ x":            true,
		"benchmark --cluster incr counter{tag}:__rand_int__": true,
		"benchmark -r 100 set user:__rand_int__ x":           false,
		"benchmark del mylist2":                              false,
		"benchmark evalsha 0123 0":                           false,
	} {
		words := strings.Fields(line)
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], "~", " ")
		}
		translation, err := Memtier(words[1:], time.Time{})
		if words[0] == "benchmark" {
			translation, err = Benchmark(RedisBenchmark, words[1:], nil, time.Time{})
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if got := !slices.ContainsFunc(translation.Runs, func(r Run) bool { return !r.WritesFixedNames() }); got != want {
			t.Errorf("%s: %v", line, got)
		}
	}
}
