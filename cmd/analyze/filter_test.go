package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestParseLifetimes(t *testing.T) {
	for text, want := range map[string]time.Duration{"<1h": time.Hour, "< 90m": 90 * time.Minute, "<1.5d": 36 * time.Hour, "<2w": 14 * 24 * time.Hour} {
		if got, err := parseLifetimes(text); err != nil || got.Under != want || got.Over >= 0 || got.Never {
			t.Errorf("parseLifetimes(%q) = %+v, %v; want a bound of %v", text, got, err, want)
		}
		text = ">" + text[1:]
		if got, err := parseLifetimes(text); err != nil || got.Over != want || got.Never {
			t.Errorf("parseLifetimes(%q) = %+v, %v; want a bound of %v", text, got, err, want)
		}
	}
	if got, err := parseLifetimes("none"); err != nil || !got.Never {
		t.Errorf("parseLifetimes(none) = %+v, %v; want Never set", got, err)
	}
	for _, text := range []string{"", "1h", "<", "<1", "<-1h", ">d", "=1h", "<nand", ">1e300d"} {
		if got, err := parseLifetimes(text); err == nil {
			t.Errorf("parseLifetimes(%q) = %+v, want an error", text, got)
		}
	}
}

func FuzzLifetimes(f *testing.F) {
	for _, text := range []string{"none", "<1h", ">30d", ">0.5w", "<NaNd", ">1e99w"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		l, err := parseLifetimes(text)
		if err == nil && !l.Never && (l.Under < 0 || l.Over < -1 || l.Over >= 0 && strings.Contains(text, "<")) {
			t.Fatalf("parseLifetimes(%q) returned invalid bounds %+v", text, l)
		}
	})
}

func FuzzSize(f *testing.F) {
	for _, text := range []string{"1000", "10KB", "1MiB", "1MB/s", "5keys", "-1", "1e400GB"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if size, err := parseSize(text); err == nil && strings.Contains(text, "keys") {
			t.Fatalf("parseSize(%q) = %d, want an error for a count of keys", text, size)
		}
	})
}

func TestRepeatedFilters(t *testing.T) {
	dump := "REDIS0009\xfa\x05ctime\x011"
	for db, name := range []string{"a1", "a2", "b1", "c1"} { // the key of database n lives for n hours
		expiry := binary.LittleEndian.AppendUint64(nil, uint64(1000+db*3_600_000))
		dump += fmt.Sprintf("\xfe%c\xfc%s\x00\x02%s\x01v", db, expiry, name)
	}
	dump += "\xff" + strings.Repeat("\x00", 8)
	run := func(args ...string) string {
		out, _ := analyzeOK(t, dump, args...)
		return out
	}
	for flags, want := range map[string]int{
		"--ttl >90m --ttl <150m":          1,
		"--match a* --match b*":           3,
		"--exclude a* --exclude c*":       1,
		"--db 1 --db 2 --db 1":            2,
		"--slot 0-9000 --slot 9001-16383": 4,
		"--min-bytes 1MB --min-bytes 1":   0,
	} {
		var r struct {
			Keys   int
			Source struct{ Filter string }
			Read   []struct{ Databases []struct{ Keys int } }
		}
		out := run(append([]string{"keys", "-", "--format", "json"}, strings.Fields(flags)...)...)
		if err := json.Unmarshal([]byte(out), &r); err != nil || r.Keys != want || len(r.Read[0].Databases) != want || r.Source.Filter == "" {
			t.Errorf("%s: got %+v, error %v; want %d keys", flags, r, err, want)
		}
	}
	for _, format := range []string{"table", "markdown", "html", "csv", "csv-summary", "csv-ttls"} {
		if !strings.Contains(run("keys", "-", "--exclude", "c1", "--format", format), "--exclude c1") {
			t.Errorf("%s lacks the filter", format)
		}
	}
	if out := run("keys", "-"); !strings.Contains(out, "already expired") {
		t.Errorf("the summary lacks the expired key:\n%s", out)
	}
}

func TestMinElements(t *testing.T) {
	s := startLogging(t)
	s.lua(`for i = 1, 600 do r('RPUSH', 'list', i) r('SADD', 'set', 'm' .. i) end
		for i = 1, 599 do r('HSET', 'hash', i, 1) r('ZADD', 'zset', i, i) r('XADD', 'stream', '*', 'f', i) end
		r('SET', 'string', string.rep('x', 5000))`)
	sources := s.everySource(t)
	delete(sources, "part")
	for name, input := range sources {
		for limit, want := range map[string]uint64{"1": 6, "2": 5, "599": 5, "600": 2, "601": 0} {
			if got := keysReport(t, "", input, "--min-elements", limit).Keys; got != want {
				t.Errorf("%s: %d keys with at least %s elements, want %d", name, got, limit, want)
			}
		}
	}
	s.Text("XTRIM", "stream", "MAXLEN", "0")
	for _, input := range []string{s.url, s.save(), sources["aof"]} {
		if got := keysReport(t, "", input, "--min-elements=2").Keys; got != 4 {
			t.Errorf("%s: %d keys besides an empty stream, want 4", input, got)
		}
	}
	const rdbTools = "database,type,key,size_in_bytes,encoding,num_elements,len_largest_element,expiry\n" +
		"0,string,a,5100,string,5000,5000,\n0,hash,b,900,ziplist,10,40,\n"
	if got := keysReport(t, rdbTools, "-", "--min-elements=10"); got.Bytes != 900 {
		t.Errorf("redis-rdb-tools: %d bytes, want only the 900 of the hash", got.Bytes)
	}
	for _, input := range []string{"a\nb\n", "key,bytes\na,1\n", "key,type,bytes\na,hash,1\n", `1.0 [0 a:1] "HGET" "a" "f"` + "\n"} {
		if code, _, stderr := analyze(t, input, "keys", "-", "--min-elements=2"); code != exitFailed || !strings.Contains(stderr, "what --min-elements needs") {
			t.Errorf("%q: exit %d: %s", input, code, stderr)
		}
	}
}
