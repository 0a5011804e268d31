package rdb

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

// Payloads from Dragonfly 1.40.1: a set and a hash with elements that expire, each
// before and after RESTORE on another Dragonfly.
const (
	dragonflySet = " \x05\x022m\xc2-ZU\x07\x023m\xc2-ZU\x07\x020m\xc2-ZU\x07\x021m\xc2-ZU\x07\x024m\xc2-ZU\x07" +
		"\t\x00\xae#\x11\xc3.\xf7\xea\xd1"
	dragonflySetRestored = " \x05\x022m\xc2-ZU\x07\x023m\xc2-ZU\x07\x021m\xc2-ZU\x07\x020m\xc2-ZU\x07\x024m\xc2-ZU\x07" +
		"\t\x00\xc2\xf8uy\x02\xbd\xb3\x82"
	dragonflyHash = "\x1f\x05\x02f3\x01v\xc0\xff\x02f4\x01v\xc0\xff\x02f2\x01v\xc0\xff\x02f0\x01v\xc0\xff\x02f1\x01v\xc2-ZU\x07" +
		"\t\x00Lg\x9cu\xfa\xce\xb10"
	dragonflyHashRestored = "\x1f\x05\x02f3\x01v\xc0\xff\x02f4\x01v\xc0\xff\x02f1\x01v\xc2-ZU\x07\x02f2\x01v\xc0\xff\x02f0\x01v\xc0\xff" +
		"\t\x00\x85\x17\xec\r\xdf\x04D\x81"
	dragonflyExpiryMillis = 1_798_243_757_000
)

// dragonflyFile is what SAVE RDB wrote for a key of each of Dragonfly's types, and
// a sticky string.
func dragonflyFile() []byte {
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	return []byte("REDIS0009\xfa\tredis-ver\x066.2.11\xfa\x06df-ver\ndf-v1.40.1\xfe\x00" +
		"\xdc\x01\x00\x00\x00\x00\x01a\x14vvvvvvvvvvvvvvvvvvvv" +
		"#\x03cms\x02\x02\x00" + zeros(32) +
		" \x02e2\x02\x01x\xc2\xe8\x88U\x07\x01y\xc2\xcf\x8cU\x07" +
		"\x1f\x01h\x02\x01a\xc0\x01\xc2\xcf\x8cU\x07\x01b\xc0\x02\xc0\xff" +
		"$\x02tk\x00\x01\x02\x02\xcd\xcc\xcc\xcc\xcc\xcc\xec?\x01\x01x\x01\x10" + zeros(16) +
		"%\x02cf\x02\x14\x01\x02\x01\x00\x01\x04\x04t\x00\x00\x00" +
		"\"\x02bf\x00" + zeros(7) + "@\x9a\x99\x99\x99\x99\x99\xa9?\x00\x01@R\x01\x05@@@@" + zeros(64) +
		"\x1e\x03doc\x07{\"a\":1}\xff" + zeros(8))
}

func TestSkimDragonfly(t *testing.T) {
	s := NewMemorySkimmer(dragonflyFile())
	var keys []string
	e, err := s.Next()
	for ; err == nil; e, err = s.Next() {
		keys = append(keys, fmt.Sprintf("%s %s %d", e.Key, e.Kind, e.Elements))
	}
	const want = "a string 1, cms module 1, e2 set 2, h hash 2, tk module 1, cf module 1, bf module 1, doc module 1"
	if got := strings.Join(keys, ", "); got != want || !errors.Is(err, io.EOF) || s.Info().Dragonfly.Version != "df-v1.40.1" {
		t.Errorf("keys %s, error %v, %+v; want %s", got, err, s.Info().Dragonfly, want)
	}
}

func TestSameOnDragonfly(t *testing.T) {
	hash := BeginDump(nil, TypeHash)
	hash.Count(4)
	for _, field := range []string{"f0", "f2", "f3", "f4"} {
		hash.Text([]byte(field))
		hash.Text([]byte("v"))
	}
	withoutExpiring := string(hash.End())
	for _, c := range []struct {
		name, a, b string
		now        int64
		want       bool
	}{
		{"set in another order", dragonflySet, dragonflySetRestored, 0, true},
		{"hash in another order", dragonflyHash, dragonflyHashRestored, 0, true},
		{"another expiry", dragonflySet, strings.Replace(dragonflySet, "-ZU", ".ZU", 1), 0, false},
		{"field lost", dragonflyHash, withoutExpiring, dragonflyExpiryMillis - 1, false},
		{"field expired", dragonflyHash, withoutExpiring, dragonflyExpiryMillis, true},
	} {
		if got := SameAt([]byte(c.a), []byte(c.b), c.now); got != c.want {
			t.Errorf("%s: SameAt = %t, want %t", c.name, got, c.want)
		}
	}
	set := []byte(dragonflySet)
	if AllExpired(set, dragonflyExpiryMillis-1) || !AllExpired(set, dragonflyExpiryMillis) || AllExpired([]byte(dragonflyHash), 1<<60) {
		t.Error("AllExpired must hold for the set from its expiry on, and never for the hash")
	}
}

func TestEmptyStreamRestoredByDragonfly(t *testing.T) {
	dumped := unhex(t, "15000000000000000000010167000081ffffffffffffffff000009002fdf822063d64f4a")
	restored := unhex(t, "150000000081ffffffffffffffff81ffffffffffffffff00000001016700000000000900e4d1d53068433c5c")
	if !SameButRead(dumped, restored) {
		t.Error("the streams differ in more than entries-read")
	}
}
