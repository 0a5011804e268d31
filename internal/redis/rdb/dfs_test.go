package rdb

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"slotbench/internal/testkit"
)

const (
	shardHead = "REDIS0009\xfa\x06df-ver\x01v"
	shardEnd  = "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
)

func pieceOf(id int, data string) string {
	head := binary.LittleEndian.AppendUint32([]byte{opPiece}, uint32(id))
	return string(binary.LittleEndian.AppendUint32(head, uint32(len(data)))) + data
}

func frameOf(op byte, data string) string {
	var packed bytes.Buffer
	if op == opZstdFrame {
		packed.Write(zstd.EncodeTo(nil, []byte(data)))
	} else {
		w := lz4.NewWriter(&packed)
		_ = w.Apply(lz4.BlockSizeOption(lz4.Block64Kb))
		_, _ = io.WriteString(w, data)
		_ = w.Close()
	}
	return string(AppendLength([]byte{op}, uint64(packed.Len()))) + packed.String()
}

func contentOf(t testing.TB, path string) []byte {
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// TestRealSnapshots compares the snapshots of Dragonfly 1.40.1 with what it said about each key.
func TestRealSnapshots(t *testing.T) {
	for _, name := range []string{"lz4-default", "zstd", "lzf", "none-small-chunks"} {
		folder := testkit.Decoded(t, "testdata/snapshots/"+name)
		var want, got []string
		for _, row := range strings.Split(strings.TrimSpace(string(contentOf(t, folder+"/keys.tsv"))), "\n")[1:] {
			cells := strings.Split(row, "\t")
			cells[2] = cmp.Or(ParseKind(cells[2]), Module).String()
			want = append(want, strings.Join(cells[:5], " "))
		}
		shards, _ := filepath.Glob(folder + "/dump-0*")
		s := NewSkimmer(bytes.NewReader(contentOf(t, folder+"/dump-summary.dfs")), true)
		s.ReadShards(shards, func(name string) (io.Reader, error) { return bytes.NewReader(contentOf(t, name)), nil })
		e, err := s.Next()
		for ; err == nil; e, err = s.Next() {
			got = append(got, fmt.Sprintf("%d %s %s %d %d", e.DB, e.Key, e.Kind, e.Shard, cmp.Or(e.ExpireMillis, -1)))
		}
		slices.Sort(got)
		slices.Sort(want)
		if !errors.Is(err, io.EOF) || !slices.Equal(got, want) || s.Info().Dragonfly.Shards != len(shards) {
			t.Errorf("%s: %v, %+v\n got %q\nwant %q", name, err, s.Info().Dragonfly, got, want)
		}
	}
}

// keysWithValues returns all that a Skimmer says about each key, sorted.
func keysWithValues(t *testing.T, file string) (keys []string) {
	s := NewSkimmer(strings.NewReader(file), false)
	s.KeepWhole()
	e, err := s.Next()
	for ; err == nil; e, err = s.Next() {
		kind, _, value := s.Kept()
		keys = append(keys, fmt.Sprintf("%v %d %x", *e, kind, value))
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	slices.Sort(keys)
	return keys
}

// FuzzInterleaving cuts records at any byte, mixes the pieces with other keys and
// databases, and compresses some. That must change neither a key nor its value.
func FuzzInterleaving(f *testing.F) {
	for seed := range uint64(10) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		random := rand.New(rand.NewPCG(seed, 0))
		records := []string{
			"\xfc\x01\x02\x03\x04\x05\x00\x00\x00\xdc\x02\x00\x00\x00flag\x02\x03set\x28" + strings.Repeat("\x02ab", 40),
			"\x1f\x01h\x02\x01a\xc0\x01\xc2\xcf\x8cU\x07\x01b\xc0\x02\xc0\xff",
			"\x05\x01z\x09" + strings.Repeat("\x01m12345678", 9),
			"\x00\x03hll\x14HYLL\x01" + strings.Repeat("x", 15),
		}
		var plain, file, pending string
		for db, record := range records {
			plain += string([]byte{opSelectDB, byte(db)}) + record
		}
		for left := slices.Clone(records); strings.Join(left, "") != ""; {
			i := random.IntN(len(left))
			if left[i] == records[i] {
				pending += string([]byte{opSelectDB, byte(i)})
			}
			if n := min(1+random.IntN(20), len(left[i])); n > 0 {
				pending += pieceOf(i+1, left[i][:n])
				left[i] = left[i][n:]
			}
			if way := random.IntN(6); way < 2 {
				pending = frameOf(opZstdFrame+byte(way), pending)
			} else if way > 2 {
				continue
			}
			file += pending + "\xfe\x09\x00\x01k\x01v"
			plain += "\xfe\x09\x00\x01k\x01v"
			pending = ""
		}
		got, want := keysWithValues(t, shardHead+file+pending+shardEnd), keysWithValues(t, shardHead+plain+shardEnd)
		if !slices.Equal(got, want) {
			t.Errorf("got %q\nwant %q", got, want)
		}
	})
}

// openValues returns the first pieces of n values, and then their last ones.
func openValues(n int) string {
	var first, last string
	for id := range n {
		first += pieceOf(id, "\x00\x01k")
		last += pieceOf(id, "\x01v")
	}
	return first + last
}

func TestShardFiles(t *testing.T) {
	const key = "\x00\x01k\x01v"
	const node = "id..global..\x01\x00\x00\x00" + "\x02\x00\x00\x00linklink" + "\x00\x00\x00\x00"
	for _, c := range []struct {
		name, body string
		keys       int
		says       string
	}{
		{"search indexes", "\xdf\x00\x03idx\x02\x01a\x00\x01b\x01" + frameOf(opLZ4Frame, "\xde\x03idx\x00\x02"+node+node) + key, 1, ""},
		{"a frame larger than the buffer", frameOf(opLZ4Frame, "\x00\x01k\x80\x00\x20\x00\x00"+strings.Repeat("v", 2<<20)) + key, 2, ""},
		{"the most open values", openValues(maxOpenValues), maxOpenValues, ""},
		{"one more", openValues(maxOpenValues + 1), 0, "more than 128 big values"},
		{"last piece missing", pieceOf(1, key[:3]) + key, 1, "lacks its last piece"},
		{"piece too long", pieceOf(1, key+key), 0, `"k": a piece that goes beyond`},
		{"piece cut off", pieceOf(1, strings.Repeat("x", 99))[:12], 0, "ends early"},
		{"frame cut off", "\xca\x3f\x04\x22\x4d\x18\x60\x40\x82\x20\x00\x00\x00", 0, "ends early"},
		{"no LZ4", "\xca\x09not lz4..", 0, "frame that is damaged"},
		{"no zstd", "\xc9\x09not zstd.", 0, "frame that is damaged"},
		{"frame in a frame", frameOf(opLZ4Frame, frameOf(opLZ4Frame, key)), 0, "within another"},
		{"end in a frame", frameOf(opZstdFrame, shardEnd) + key, 0, "more data after its end"},
		{"early end", "\xff" + key + key, 0, "more data after its end"},
		{"stream of a replica", "\xd2\x01\x01x", 0, "opcode 210"},
		{"another thread", "\xfa\x08shard-id\xc0\x01" + key, 0, "another thread or snapshot"},
		{"another snapshot", "\xfa\x0bsnapshot-id\x01x" + key, 0, "another thread or snapshot"},
	} {
		s := NewSkimmer(strings.NewReader(shardHead+"\xfa\x0bshard-count\xc0\x01"+shardEnd), false)
		s.ReadShards([]string{"first"}, func(string) (io.Reader, error) { return strings.NewReader(shardHead + c.body + shardEnd), nil })
		keys, err := skimAll(s)
		said := fmt.Sprint(err)
		if len(keys) != c.keys || !strings.Contains(said, c.says) || strings.HasPrefix(said, "first: ") != (c.says != "") || len(s.pieces.open) > 0 {
			t.Errorf("%s: %d keys, %v; want %d, %q", c.name, len(keys), err, c.keys, c.says)
		}
	}
}

// TestKeyAfterPieces checks that the end of a value does not select its database.
func TestKeyAfterPieces(t *testing.T) {
	keys, err := skimAll(NewMemorySkimmer([]byte(shardHead + pieceOf(1, "\x00\x01a") + "\xfe\x01" + pieceOf(1, "\x01v") + "\x00\x01b\x01v" + shardEnd)))
	if err != nil || len(keys) != 2 || keys[0][:3] != "0 a" || keys[1][:3] != "1 b" {
		t.Errorf("keys %q, %v", keys, err)
	}
}

// TestPiecesAreNotCollected reads two interleaved values of 64 MiB.
func TestPiecesAreNotCollected(t *testing.T) {
	const start = "\x02\x01k\x44\x00" // a set of 1,024 members
	member := "\x80\x00\x01\x00\x00" + strings.Repeat("m", 64<<10)
	both := pieceOf(1, member) + pieceOf(2, member)
	parts := []io.Reader{strings.NewReader(shardHead + pieceOf(1, start) + pieceOf(2, start))}
	for range 1024 {
		parts = append(parts, strings.NewReader(both))
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	keys, err := skimAll(NewSkimmer(io.MultiReader(append(parts, strings.NewReader(shardEnd))...), false))
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; len(keys) != 2 || err != nil || used > 16*windowBytes {
		t.Errorf("keys %q, %v, with %d bytes", keys, err, used)
	}
}

func FuzzShardFile(f *testing.F) {
	stored := testkit.Decoded(f, "testdata/snapshots")
	f.Add(contentOf(f, stored+"/zstd/dump-0000.dfs")[magicBytes:])
	f.Add(contentOf(f, stored+"/lz4-default/dump-0000.dfs")[magicBytes:])
	f.Add([]byte(openValues(3) + frameOf(opLZ4Frame, openValues(2)) + frameOf(opZstdFrame, openValues(2)) + "\xde\x00\x00\x00\xdf\x00\x00\x00" + shardEnd))
	f.Fuzz(func(t *testing.T, body []byte) {
		file := append([]byte(shardHead), body...)
		keys, err := skimAll(NewMemorySkimmer(file))
		s := NewSkimmer(iotest.OneByteReader(bytes.NewReader(file)), true)
		s.KeepWhole()
		streamed, failed := skimAll(s)
		if !slices.Equal(keys, streamed) || (err == nil) != (failed == nil) || len(s.pieces.open) > 0 {
			t.Fatalf("in memory %d keys, %v; as a stream %d keys, %v", len(keys), err, len(streamed), failed)
		}
	})
}
