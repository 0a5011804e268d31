package keycopy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestPieces copies values of every type that are too large for one command.
// Some of the keys already have a value on the target. No temporary key may
// remain there.
func TestPieces(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t), start(t)
	const elements = 120_000
	add := map[string]string{"list": "RPUSH", "set": "SADD", "hash": "HSET", "sorted set": "ZADD"}
	for key, command := range add {
		for first := 0; first < elements; first += 2000 {
			words := []string{command, key}
			for n := first; n < first+2000; n += 2 {
				words = append(words, fmt.Sprintf("%d.5", n), fmt.Sprintf("element %d", n+1))
			}
			source.Value(words...)
		}
	}
	source.Text("SET", "string", strings.Repeat("some text", plainFrom/5))
	source.Text("CONFIG", "SET", "rdbcompression", "no") // with compression, the payload would be short
	source.Value("PEXPIREAT", "hash", fmt.Sprint(time.Now().Add(time.Hour).UnixMilli()))
	target.Text("SET", "set", "another")
	target.Value("RPUSH", string(temporaryKey([]byte("list"))), "left by a copy that was killed")
	mustCopy(t, Running(source.nodes()), target.nodes(), Options{OnConflict: Replace})
	if n, _ := target.Value("DBSIZE").Int(); n != 5 {
		t.Errorf("the target has %d keys, want 5: %v", n, target.Value("KEYS", "*"))
	}
	for _, key := range []string{"string", "list", "set", "hash", "sorted set"} {
		if !sameValue(source, target, key) {
			t.Errorf("key %q differs between source and target", key)
		}
		if a, b := source.Value("PEXPIRETIME", key), target.Value("PEXPIRETIME", key); fmt.Sprint(a) != fmt.Sprint(b) {
			t.Errorf("%s expires at %v, on the source at %v", key, b, a)
		}
	}
	if stats := target.Text("INFO", "commandstats"); strings.Contains(stats, "cmdstat_restore:") {
		t.Errorf("a large value was written with a single RESTORE instead of in pieces:\n%s", stats)
	}
}

// TestPiecesOfExpiringFields copies a hash in which some fields have their own
// expiry times.
func TestPiecesOfExpiringFields(t *testing.T) {
	source := &server{t: t, addr: peer.Valkey.Start(t)}
	source.Conn = peer.Dial(t, source.addr)
	target := &server{t: t, addr: peer.Valkey.Start(t)}
	target.Conn = peer.Dial(t, target.addr)
	if source.Value("COMMAND", "INFO", "HPEXPIREAT").Elems[0].Elems == nil {
		t.Skip("the server does not support hash field expiry")
	}
	words := []string{"HSET", "hash"}
	for n := range 30_000 {
		words = append(words, fmt.Sprint("field:", n), "a value that makes the hash large")
	}
	source.Value(words...)
	at := fmt.Sprint(time.Now().Add(time.Hour).UnixMilli())
	source.Value("HPEXPIREAT", "hash", at, "FIELDS", "3", "field:1", "field:12345", "field:29999")
	mustCopy(t, Running(source.nodes()), target.nodes(), Options{})
	got := target.Value("HPEXPIRETIME", "hash", "FIELDS", "4", "field:1", "field:12345", "field:29999", "field:2")
	if want := source.Value("HPEXPIRETIME", "hash", "FIELDS", "4", "field:1", "field:12345", "field:29999", "field:2"); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("fields expire at %v, on the source at %v", got, want)
	}
	if !sameValue(source, target, "hash") {
		t.Error("the hash differs between source and target")
	}
}

// TestTooLarge copies some values that the target cannot store. All other keys
// must be copied, and the report must name the missing ones.
func TestTooLarge(t *testing.T) {
	for limit, refused := range map[string]int{
		"--proto-max-bulk-len":        1,
		"--client-query-buffer-limit": 0, // each piece is smaller than this limit
	} {
		t.Run(limit, func(t *testing.T) {
			source, target := start(t), start(t, limit, "1mb")
			source.setKeys("small:", 5000, "v")
			source.Text("CONFIG", "SET", "rdbcompression", "no")
			source.Text("SET", "large", strings.Repeat("some text", 1<<18))
			s, err := Copy(t.Context(), Running(source.nodes()), target.nodes(), Options{})
			if (err != nil) != (refused > 0) || s == nil {
				t.Fatalf("Copy returned %v with %d keys to refuse", err, refused)
			}
			if len(s.Refused) != refused || refused > 0 && s.Refused[0].Example != "large" {
				t.Errorf("Refused = %+v, want %d entries for the large key", s.Refused, refused)
			}
			want := int64(5001 - refused)
			if n, _ := target.Value("DBSIZE").Int(); n != want || s.Keys != want {
				t.Errorf("%d keys copied, the target has %d, want %d", s.Keys, n, want)
			}
		})
	}
}

func TestTemporaryKey(t *testing.T) {
	for _, key := range []string{"", "board", "user:{7}:friends", "a}b", "{}x"} {
		if temp := temporaryKey([]byte(key)); slot.Of(temp) != slot.Of([]byte(key)) {
			t.Errorf("%q is not in the slot of %q", temp, key)
		}
	}
}

// sameValue reports whether two servers have the same value for a key.
func sameValue(a, b *server, key string) bool {
	dump := func(s *server) []byte { return []byte(s.Text("DUMP", key)) }
	return rdb.Same(dump(a), dump(b))
}

// TestGather reads values of every type in pieces. The payloads must be equal
// to those of DUMP.
func TestGather(t *testing.T) {
	testkit.Long(t)
	s := start(t)
	s.fill(3)
	l, err := dial(t.Context(), s.nodes().Access(), s.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	read := 0
	for _, key := range s.Value("KEYS", "*").Elems {
		payload, err := l.gather([]byte(key.Text), 0, func(int, int) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		if kind := s.Text("TYPE", key.Text); kind == "stream" {
			if payload != nil {
				t.Errorf("%s: gather returned a payload for a stream, want nil", key.Text)
			}
			continue
		}
		read++
		if !rdb.Same(payload, []byte(s.Text("DUMP", key.Text))) {
			t.Errorf("%s (%s): the gathered payload differs from that of DUMP", key.Text, s.Text("TYPE", key.Text))
		}
	}
	if read < 100 {
		t.Errorf("compared only %d keys, want at least 100", read)
	}
}
