package main

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/redis/rdb"
)

// BenchmarkRDB reads the file in BENCH_RDB, or else two million keys with the names of a
// web shop. With -cpu 1, its time is comparable with that of redis-check-rdb.
func BenchmarkRDB(b *testing.B) {
	path := os.Getenv("BENCH_RDB")
	if path == "" {
		path = filepath.Join(b.TempDir(), "dump.rdb")
		if err := os.WriteFile(path, shopDump(2_000_000), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	for _, command := range []string{"keys", "dump"} {
		b.Run(command, func(b *testing.B) {
			for b.Loop() {
				if code := execute([]string{command, path}, os.Stdin, io.Discard, io.Discard); code != exitOK {
					b.Fatalf("exit code %d", code)
				}
			}
		})
	}
}

func shopDump(keys int) []byte {
	random := rand.New(rand.NewPCG(1, 1))
	word := func() (w []byte) {
		for range 3 {
			w = append(w, "bdgklmnprst"[random.IntN(11)], "aeiou"[random.IntN(5)])
		}
		return w
	}
	var e rdb.Encoder
	e.Data = []byte("REDIS0010")
	for i := range keys {
		names := []string{
			fmt.Sprintf("sess:%x", random.Uint64()), fmt.Sprintf("user:%d:profile", i), fmt.Sprintf("bull:{mail}:%d", i),
			fmt.Sprintf("page:/blog/%s-%s", word(), word()), fmt.Sprintf("login:%s%d@example.com:fails", word(), i),
		}
		e.Data = append(e.Data, 0) // a string
		e.Text([]byte(names[random.IntN(len(names))]))
		e.Text(bytes.Repeat(word(), random.IntN(20)))
	}
	return append(e.Data, 0xff, 0, 0, 0, 0, 0, 0, 0, 0)
}
