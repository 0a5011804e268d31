package persist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
)

// TestCommandsMakeTheSameKeys runs the commands of a base on a real Redis
// server, and checks that it then has the same keys.
func TestCommandsMakeTheSameKeys(t *testing.T) {
	dir := t.TempDir()
	c := peer.Dial(t, peer.Redis7.Start(t, "--dir", dir, "--enable-debug-command", "yes"))
	for i := range 300 {
		c.Do("rpush", "list", fmt.Sprint(i))
		c.Do("sadd", "set", fmt.Sprint("m", i))
		c.Do("sadd", "numbers", fmt.Sprint(i))
		c.Do("hset", "hash", fmt.Sprint("f", i), strings.Repeat("v", i))
		c.Do("zadd", "sorted", fmt.Sprint(float64(i)/7), fmt.Sprint("m", i))
	}
	c.Do("zadd", "odd", "inf", "a", "-inf", "b", "-0", "c", "1e300", "d")
	c.Do("rpush", "large", strings.Repeat("x", rdb.HeldBytes), "y", "z")
	c.Do("set", "string", "\r\n*1", "PXAT", "33177117420000")
	c.Do("hset", "dies", "f", "v")
	c.Do("pexpireat", "dies", "33177117420001")
	for i := range 300 {
		c.Do("xadd", "stream", fmt.Sprint("1-", i+1), "field", strings.Repeat("v", i))
	}
	c.Do("xgroup", "create", "stream", "group", "0")
	c.Do("xreadgroup", "group", "group", "reader", "count", "100", "streams", "stream", ">")
	c.Do("xgroup", "createconsumer", "stream", "group", "idler")
	c.Do("xsetid", "stream", "2-5", "entriesadded", "400", "maxdeletedid", "1-0")
	c.Do("xgroup", "create", "empty", "group", "3-1", "mkstream")
	streams := func() (text string) {
		for _, words := range [][]string{{"xinfo", "groups", "stream"}, {"xpending", "stream", "group"}, {"xinfo", "stream", "empty"}} {
			text += string(c.Do(words...))
		}
		return text
	}
	wantStreams := streams()
	want := c.Text("debug", "digest")
	c.Text("save")
	file := readFile(t, dir+"/dump.rdb")

	var commands bytes.Buffer
	if err := commandSnapshot(t.Context(), &commands, func(_ context.Context, w io.Writer) error {
		_, err := w.Write(file)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	c.Text("flushall")
	r := &aof.Reader{In: &commands}
	for {
		args, _, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		var text []string
		for _, arg := range args {
			text = append(text, string(arg))
		}
		c.Text(text...)
	}
	if got := c.Text("debug", "digest"); got != want {
		t.Errorf("the digest is %s, want %s", got, want)
	}
	if got := streams(); got != wantStreams {
		t.Errorf("the streams are %q, want %q", got, wantStreams)
	}
}

// TestCommandSnapshotFails checks that commandSnapshot returns the first error
// when either the snapshot or its conversion to commands fails.
func TestCommandSnapshotFails(t *testing.T) {
	planned := errors.New("planned")
	err := commandSnapshot(t.Context(), io.Discard, func(_ context.Context, w io.Writer) error {
		_, _ = w.Write([]byte("REDIS0010\xfe\x00"))
		return planned
	})
	if !errors.Is(err, planned) {
		t.Error(err)
	}
	err = commandSnapshot(t.Context(), io.Discard, func(_ context.Context, w io.Writer) error {
		for {
			if _, err := w.Write([]byte("no RDB file")); err != nil {
				return err
			}
		}
	})
	if err == nil {
		t.Error("invalid data were accepted as an RDB file")
	}
}

// TestBaseNotesItsTime checks that a base of commands begins with a timestamp,
// which redis-check-aof needs to truncate the file to a point in time.
func TestBaseNotesItsTime(t *testing.T) {
	dir := t.TempDir()
	m := newModel(t, dir)
	m.options.Timestamps, m.options.CommandBase = true, true
	m.must(m.aof.Start(t.Context()))
	text, err := os.ReadFile(filepath.Join(dir, "appendonlydir", "appendonly.aof.1.base.aof"))
	if want := fmt.Sprintf("#TS:%d\r\n*2\r\n", m.aof.config.Clock().Unix()); err != nil || !strings.HasPrefix(string(text), want) {
		t.Errorf("the base begins with %.40q, want %q; %v", text, want, err)
	}
}
