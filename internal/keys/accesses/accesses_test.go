package accesses

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/base/unpack"
)

var opNames = []string{"read", "peek", "set", "add", "replace", "edit", "touch", "expire", "delete", "inspect", "measure"}

// describe reads files, and returns their accesses in words.
func describe(t *testing.T, files ...string) (string, []Input, error) {
	var names, all []string
	dir := t.TempDir()
	for i, content := range files {
		names = append(names, filepath.Join(dir, fmt.Sprint(i)))
		if err := os.WriteFile(names[i], []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	inputs, err := ReadAll(t.Context(), names, unpack.Options{}, func(a *Access) {
		text := fmt.Sprintf("%s %s", opNames[a.Op], a.Key)
		if a.Value.TextBytes > 0 {
			text += fmt.Sprintf(" %d×%dB", a.Value.Elements, a.Value.TextBytes)
		}
		if a.Value.IsInteger() {
			text += " integer"
		}
		if a.TTLMillis != KeepTTL {
			text += fmt.Sprintf(" %dms", a.TTLMillis)
		}
		all = append(all, text+[]string{"", " found", " not found"}[a.Outcome])
	})
	return strings.Join(all, ", "), inputs, err
}

func logged(seconds int, command string) string {
	return fmt.Sprintf("%d.000000 [0 127.0.0.1:1] \"%s\"\n", seconds, strings.ReplaceAll(command, " ", `" "`))
}

func TestCommands(t *testing.T) {
	for command, want := range map[string]string{
		"get a":                   "read a",
		"MGET a b":                "read a, read b",
		"EXISTS a":                "peek a",
		`SET a x\x00y`:            "set a 1×3B 0ms",
		"SET a nx":                "set a 1×2B 0ms",
		"SET a 12 nx ex 5":        "add a 1×2B integer 5000ms",
		"SET a v XX KEEPTTL":      "replace a 1×1B",
		"SET a v GET PXAT 100500": "read a, set a 1×1B 500ms",
		"SETEX a 7 abc":           "set a 1×3B 7000ms",
		"PSETEX a 7 abc":          "set a 1×3B 7ms",
		"SETNX a abc":             "add a 1×3B 0ms",
		"MSET a x b yy":           "set a 1×1B 0ms, set b 1×2B 0ms",
		"GETEX a":                 "read a",
		"GETEX a ex 3":            "read a, expire a 3000ms",
		"GETDEL a":                "read a, delete a",
		"EXPIREAT a 160":          "expire a 60000ms",
		"EXPIRE a -1":             "expire a 1ms",
		"PERSIST a":               "expire a 0ms",
		"INCREX a BYINT 2 EX 9":   "edit a integer, expire a 9000ms",
		"INCR a":                  "edit a integer",
		"HSET a f v g ww":         "edit a 2×5B",
		"HDEL a f":                "touch a",
		"RENAME a b":              "delete a, set b 0ms",
		"EVALSHA 00 1 a":          "",
		"PING":                    "",
	} {
		if got, inputs, err := describe(t, logged(100, command)); got != want || err != nil || inputs[0].Unknown != 0 {
			t.Errorf("%s: %q, %v, want %q", command, got, err, want)
		}
	}
}

func TestScannersAreToldFromTheApplication(t *testing.T) {
	for commands, want := range map[string]string{ // each begins with its second and its connection
		"11 TYPE a;11 STRLEN a":                                      "peek a, read a",
		"11 SCAN 0;91 TYPE a;91 MEMORY USAGE a;91 HLEN a":            "inspect a, measure a",
		"11 MEMORY USAGE a;11 PTTL a;11 OBJECT FREQ a":               "inspect a, inspect a",
		"11 CLIENT no-touch on;11 SCAN 0;11 HLEN a;11 LRANGE a 0 9":  "inspect a, inspect a",
		"11 CLIENT NO-TOUCH ON;11 CLIENT NO-TOUCH OFF;11 HLEN a":     "read a",
		"11 SCAN 0;11 GET a;11 TTL a":                                "read a, peek a",
		"11 SCAN 0;11 DEL a;11 LLEN a":                               "delete a, read a",
		"12 GET a;11 SCAN 0;12 LLEN a;13 LLEN b;93 TYPE b;94 LLEN c": "read a, read a, measure b, inspect b, read c",
	} {
		log := ""
		for command := range strings.SplitSeq(commands, ";") {
			log += strings.Replace(logged(int(command[0]), command[3:]), ":1]", ":"+command[1:2]+"]", 1)
		}
		if got, _, err := describe(t, log); got != want || err != nil {
			t.Errorf("%s: %q, %v, want %q", commands, got, err, want)
		}
	}
}

const oracleRecord = "\x05\x00\x00\x00" + "\x2a\x00\x00\x00\x00\x00\x00\x00" + "\x09\x00\x00\x00" + "\xff\xff\xff\xff\xff\xff\xff\xff"

func TestFiles(t *testing.T) {
	log := "OK\n" + logged(1, "GET a") + logged(3, "DEL c")
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	fmt.Fprint(w, log)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		files []string
		want  string
	}{
		{[]string{"\ufeff" + strings.ReplaceAll(log, "\n", "\r\n")}, "read a, delete c"},
		{[]string{logged(2, "GET b") + logged(4, "GET d"), packed.String()}, "read a, read b, delete c, read d"},
		{[]string{"1,a,1,0,7,get,0\n1,a,1,30,7,add,60\n2,a,1,30,7,get,0\n"}, "read a not found, add a 1×30B 60000ms, read a 1×30B found"},
		{[]string{"key,op,size,op_count,key_size,ttl\na,GET,8,3,1,0\n"}, "read a 1×8B found"},
		{[]string{oracleRecord}, "read 42 1×9B found"},
		{[]string{"version,time,op,size,lbn\n1,5633898,2a,512,42932745\n"}, "read 42932745 1×512B found"},
		{[]string{"# time, object, size, next_access_vtime\n0, 13053225291711363978, 737, -1\n"}, "read 13053225291711363978 1×737B found"},
		{[]string{"0,7,30\n1,8,0\n"}, "read 7 1×30B found, read 8 found"},
		{[]string{"user:1\r\nuser:2\r\nuser:1"}, "read user:1, read user:2, read user:1"},
	} {
		if got, inputs, err := describe(t, c.files...); got != c.want || err != nil || inputs[0].BadLines != 0 {
			t.Errorf("%q: %q, %v, want %q", c.files, got, err, c.want)
		}
	}
}

func TestFaultsAreCounted(t *testing.T) {
	got, inputs, err := describe(t, logged(1, "FLUSHALL")+"what?\n"+logged(2, "GET a"))
	if err != nil {
		t.Fatal(err)
	}
	if in := inputs[0]; got != "read a" || in.LeftOut["FLUSHALL"] != 1 || in.BadLines != 1 || !strings.HasPrefix(in.FirstBad, "line 2:") {
		t.Errorf("%q, %+v, %v", got, inputs, err)
	}
	if _, _, err := describe(t, "user:1\nuser:2\n", logged(1, "GET a")); !errors.Is(err, ErrNoTraffic) {
		t.Errorf("a list of keys: %v", err)
	}
}

func FuzzReadAll(f *testing.F) {
	for _, seed := range []string{
		logged(1, "SET a v EX 1"), logged(1, "SET a"), logged(1, "SETEX a 1"), logged(1, "MSETEX 1 a v PX 5"), logged(1, "ZADD a NX 1 m"),
		logged(1, "GETEX a  1"), "1,a,1,0,7,get,0\n", oracleRecord + "x",
		logged(1, "XADD a MAXLEN ~ 1 LIMIT"), logged(1, "LTRIM a 0"), logged(1, "SETRANGE a"), "# time, object\n1, 2\n", "1,2,3\n1,2,3\n", "a\nb\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = ReadAll(t.Context(), []string{"-"}, unpack.Options{Stdin: bytes.NewReader(data)}, func(a *Access) {
			if a.Times < 1 || a.Op > Measure || a.TTLMillis < KeepTTL || a.Op == Expire && a.TTLMillis == KeepTTL {
				t.Fatalf("%+v", a)
			}
		})
	})
}
