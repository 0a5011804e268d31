package keyset

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
)

// keysIn returns the keys of an input by database and name.
func keysIn(t *testing.T, input string) map[string]Key {
	t.Helper()
	keys := map[string]Key{}
	visit := func(k *Key) {
		if k.Logged {
			return
		}
		name := fmt.Sprintf("%d %s", k.DB, k.Text)
		if _, twice := keys[name]; twice {
			t.Errorf("%s counts twice", name)
		}
		keys[name] = *k
	}
	if _, err := Read(t.Context(), []string{input}, Options{Threads: 1, Visit: func() func(*Key) { return visit }}); err != nil {
		t.Fatal(err)
	}
	return keys
}

// About half of the base's keys are changed afterwards.
func TestAppendOnlyFolderEqualsDump(t *testing.T) {
	folder := t.TempDir()
	server := peer.Dial(t, peer.Redis7.Start(t, "--appendonly", "yes", "--dir", folder)) // a log does not show which encodings a later version uses
	l := load{rand.New(rand.NewPCG(1, 1)), 400}
	change := func(commands int) {
		for range commands {
			c := l.command()
			if line := strings.Join(c, " "); !strings.HasSuffix(line, "PX 1") && c[0] != "PEXPIRE" && c[0] != "FLUSHDB" {
				server.Do(c...)
			}
		}
	}
	change(4000)
	server.Text("BGREWRITEAOF")
	for again := time.Tick(5 * time.Millisecond); !rewritten(server); {
		<-again
	}
	l.keys /= 2
	change(3000)
	server.Text("SAVE")
	logged, dumped := keysIn(t, folder+"/appendonlydir"), keysIn(t, folder+"/dump.rdb")
	if len(logged) != len(dumped) {
		t.Errorf("%d keys, but the dump has %d", len(logged), len(dumped))
	}
	var off, all float64
	for name, want := range dumped {
		got := logged[name]
		if got.Kind != want.Kind || got.Elements != want.Elements || !got.HasTTL || got.ExpireMillis != want.ExpireMillis {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
		off += math.Abs(float64(got.Bytes) - float64(want.Bytes))
		all += float64(want.Bytes)
	}
	if off > 0.05*all {
		t.Errorf("the sizes are off by %.0f of %.0f bytes", off, all)
	}
}

// appendOnlyFolder returns a folder with dumpHead as its base.
func appendOnlyFolder(t *testing.T, commands string, modified time.Time) string {
	folder := t.TempDir()
	for name, text := range map[string]string{
		"a.aof.manifest":   "file a.aof.1.base.rdb seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\n",
		"a.aof.1.base.rdb": dumpHead,
		"a.aof.1.incr.aof": commands,
	} {
		path := filepath.Join(folder, name)
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, modified, modified)); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestKeysOfABaseAfterCommands(t *testing.T) {
	for commands, want := range map[string]string{ // database, name and seconds to live
		commandsOf("SWAPDB 0 1", "FLUSHDB", "SWAPDB 2 1"):                                                   "2 k1:0,2 k2:0",
		commandsOf("SWAPDB 0 1", "SELECT 1", "FLUSHDB"):                                                     "",
		commandsOf("MULTI", "DEL k1", "EXEC", "MULTI", "DEL k2"):                                            "0 k2:0",
		commandsOf("FLUSHALL", "HSET h a 1 b 2", "HEXPIREAT h 1009 FIELDS 2 a b", "COPY h g", "HSET g a 1"): "0 g:0,0 h:9",
		commandsOf("FLUSHALL", "SETEX k2 7 v"):                                                              "0 k2:7",
		commandsOf("CLUSTER FLUSHSLOT 12706"):                                                               "0 k2:0",
		commandsOf("EXPIREAT k1 1060", "SET k1 1 KEEPTTL", "INCR k1"):                                       "0 k1:60,0 k2:0",
		commandsOf("EXPIREAT k1 1060", "SET k1 PX", "GETEX k2 PXAT 1005000"):                                "0 k1:0,0 k2:5",
		"#TS:900\r\n" + commandsOf("EXPIREAT k1 1060", "RENAME k1 k2"):                                      "0 k2:160",
		commandsOf("DEL k1") + "*2\r\n$3\r\nDEL\r\n$2\r\nk":                                                 "0 k2:0",
	} {
		var got []string
		for name, k := range keysIn(t, appendOnlyFolder(t, commands, time.Unix(1000, 0))) {
			got = append(got, fmt.Sprint(name, ":", k.LeftMillis/1000))
		}
		if slices.Sort(got); strings.Join(got, ",") != want {
			t.Errorf("after %q: got %q, want %q", commands, got, want)
		}
	}
}

func TestEndMarkOfADisklessTransfer(t *testing.T) {
	dump := "REDIS0009\xfe\x00\x00\x01k\x01v\xff"
	dump = string(binary.LittleEndian.AppendUint64([]byte(dump), rdb.CRC64(0, []byte(dump))))
	mark := strings.Repeat("0f", 20)
	for text, valid := range map[string]bool{
		dump + mark:                               true,
		dump + mark + "0":                         false,
		dump + strings.Repeat("x", 40):            false,
		strings.Replace(dump, "v", "w", 1) + mark: false,
	} {
		if _, err := Read(t.Context(), []string{writeFile(t, "in", text)}, Options{}); (err == nil) != valid {
			t.Errorf("%q: error %v", text, err)
		}
	}
}
