package workloads

import (
	"slices"
	"strings"
	"testing"
)

func TestDescribeCountsEachLineOfAPreload(t *testing.T) {
	const file = `
name: shop
keys: 1000
commands:
  send: [{command: "HGETALL cart:{n}"}]
preload:
  - send: [{command: "HSET cart:{n} a 1"}, {command: "SADD tags:{n} a"}, {command: "ZADD board 1 u{n}"}]
  - {once: true, send: [{command: "SET a 1"}, {command: "SET b 2"}]}
  - {clients: 4, requests: 100, send: [{command: "INCR c", weight: 3}, {command: "INCR d"}]}
  - {clients: 2, requests: 5, send: [{command: "INCR e"}]}
`
	spec, err := Parse("shop.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for line := range strings.Lines(w.Describe()) {
		if text, found := strings.CutPrefix(line, "preload"); found {
			got = append(got, strings.TrimSpace(text))
		}
	}
	want := []string{
		"1000 × HSET cart:{n} a 1", "1000 × SADD tags:{n} a", "1000 × ZADD board 1 u{n}",
		"1 × SET a 1", "1 × SET b 2",
		"about 300 × INCR c", "about 100 × INCR d",
		"10 × INCR e",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
