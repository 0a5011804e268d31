package main

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// BenchmarkRDB reads the file in BENCH_RDB, or else two million keys with the names of a
// web shop. With -cpu 1, its time is comparable with that of redis-check-rdb.
func BenchmarkRDB(b *testing.B) {
	path := os.Getenv("BENCH_RDB")
	if path == "" {
		path = filepath.Join(b.TempDir(), "dump.rdb")
		if err := os.WriteFile(path, []byte(shopDump(2_000_000, 1, dumpedAt)[0]), 0o600); err != nil {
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

// shopDump returns the RDB file of each shard.
func shopDump(keys, shards int, savedUnix int64) []string {
	random := rand.New(rand.NewPCG(1, 1))
	word := func() (w []byte) {
		for range 3 {
			w = append(w, "bdgklmnprst"[random.IntN(11)], "aeiou"[random.IntN(5)])
		}
		return w
	}
	files := make([]rdb.Encoder, shards)
	for i := range files {
		files[i].Data = []byte("REDIS0010\xfa\x05ctime")
		files[i].Text(fmt.Append(nil, savedUnix))
	}
	for i := range keys {
		names := []string{
			fmt.Sprintf("sess:%x", random.Uint64()), fmt.Sprintf("user:%d:profile", i), fmt.Sprintf("bull:{mail}:%d", i),
			fmt.Sprintf("page:/blog/%s-%s", word(), word()), fmt.Sprintf("login:%s%d@example.com:fails", word(), i),
		}
		name := []byte(names[random.IntN(len(names))])
		e := &files[int(slot.Of(name))*shards/int(slot.DefaultCount)]
		e.Data = append(e.Data, 0) // a string
		e.Text(name)
		e.Text(bytes.Repeat(word(), random.IntN(20)))
	}
	return lists.Map(files, func(e rdb.Encoder) string { return string(append(e.Data, 0xff, 0, 0, 0, 0, 0, 0, 0, 0)) })
}

// BenchmarkBackups reads the same two million keys from one file, from the files of 200 shards, and
// from two days of those. It reports their CPU time.
func BenchmarkBackups(b *testing.B) {
	const keys, shards = 2_000_000, 200
	one, day, days := tree{"dump.rdb": shopDump(keys, 1, dumpedAt)[0]}, tree{}, tree{}
	older := shopDump(keys, shards, dumpedAt-86400)
	for i, dump := range shopDump(keys, shards, dumpedAt) {
		day[fmt.Sprintf("%d.rdb", i)] = dump
		days[fmt.Sprintf("a/%d.rdb", i)] = older[i]
		days[fmt.Sprintf("b/%d.rdb", i)] = dump
	}
	folders := []string{one.folder(b), day.folder(b), days.folder(b)} // the files in memory can now be collected
	for i, name := range []string{"one file", "200 files", "two days"} {
		b.Run(name, func(b *testing.B) {
			before := cpuSeconds(b)
			for b.Loop() {
				var out bytes.Buffer
				if code := execute([]string{"keys", folders[i]}, os.Stdin, &out, io.Discard); code != exitOK || !bytes.Contains(out.Bytes(), []byte("2,000,000 keys")) {
					b.Fatalf("exit code %d: %.500s", code, &out)
				}
			}
			b.ReportMetric((cpuSeconds(b)-before)/float64(b.N), "cpu-s/op")
		})
	}
}

func cpuSeconds(b *testing.B) float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}
