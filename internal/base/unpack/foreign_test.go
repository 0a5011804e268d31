package unpack

import (
	"encoding/binary"
	"strings"
	"testing"
)

func records(n int, next func(i int) int64) []byte {
	var data []byte
	for i := range n {
		data = binary.LittleEndian.AppendUint32(data, uint32(1700000000+i/5))
		data = binary.LittleEndian.AppendUint64(data, uint64(i)*0x9E3779B97F4A7C15)
		data = binary.LittleEndian.AppendUint32(data, 4096)
		data = binary.LittleEndian.AppendUint64(data, uint64(next(i)))
	}
	return data
}

func TestForeignName(t *testing.T) {
	for head, want := range map[string]string{
		"\n<!DOCTYPE html><html><head><title>Sign in</title>":           `an XML or HTML page ("Sign in")`,
		"<?xml version='1.0'?><Error><Code>NoSuchKey</Code>":            `("NoSuchKey")`,
		"version https://git-lfs.github.com/spec/v1\n":                  "git lfs pull",
		"/annex/objects/MD5E-s1--0.rdb\n":                               "git annex get",
		"Could not connect to Valkey at a:1: no route\n":                `a program's error ("Could not connect to Valkey at a:1: no route")`,
		"bash: redis-cli: command not found\n":                          "command not found",
		"(error) NOAUTH Authentication required.\n":                     `a server's error ("NOAUTH Authentication required.")`,
		"MOVED 3999 127.0.0.1:6381\r\n":                                 "MOVED 3999",
		"# HELP redis_up Is it up\n# TYPE redis_up gauge\nredis_up 1\n": "Prometheus",
		"redis_up 1\nredis_db_keys{db=\"db0\"} 1.2e+06\n":               "Prometheus",
		"(empty array)\n":                                              "an empty result",
		"# Server\r\nredis_version:7.0.15\r\n":                         "INFO",
		"id=3 addr=127.0.0.1:5 laddr=127.0.0.1:6 fd=8":                 "CLIENT LIST",
		"1:M 18 Dec 2026 10:00:00.000 * Ready":                         "a server's log",
		"{\"schema\": 1, \"slots\": 16384, \"nodes\": []}":             "a plan file",
		"-- dump\n\nCREATE TABLE keys (":                               "an SQL dump",
		"+-----+-------+\n| key | bytes |\n":                           "drawn with lines",
		"| key | bytes |\n| --- | ---: |\n| a | 1 |\n":                 "drawn with lines",
		"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1\x00":                         "save the sheet as CSV",
		string(records(50, func(i int) int64 { return int64(i + 1) })): "oracleGeneral",
		string(records(1, func(int) int64 { return -1 })):              "oracleGeneral",
	} {
		if got := ForeignName([]byte(head)); !strings.Contains(got, want) {
			t.Errorf("%.50q: %q, want %q", head, got, want)
		}
	}
}

// ForeignName must not recognise lists of keys as foreign files, whatever the
// keys look like.
func TestNoForeignName(t *testing.T) {
	for _, head := range []string{
		"", "user:1\nuser:2\n", "{user:1}:cart\n", "<user>:1\n", "ERR:1\nERR:2\n", "id=3\n", "error\nhtml\n", "versions\n",
		"a|b|c\nd|e|f\n", "a|b\n---\n", "1:M\n", "*3\r\n$3\r\nSET\r\n", "REDIS0011\xfa\x09redis-ver\x057.2.4", "MOVED\n",
		"cart{a}:1 72\n", "user:1 72\nuser:2 80\n",
		string(records(50, func(int) int64 { return 0 })), strings.Repeat("session:0123456789abcdef\n", 100),
	} {
		if got := ForeignName([]byte(head)); got != "" {
			t.Errorf("ForeignName(%.50q) = %q, want an empty string", head, got)
		}
	}
}

func FuzzForeignName(f *testing.F) {
	f.Add([]byte("<html><title>x"))
	f.Add(records(2, func(int) int64 { return -1 }))
	f.Fuzz(func(t *testing.T, head []byte) {
		if name := ForeignName(head); len(name) > 400 || strings.Contains(name, "\n") {
			t.Fatalf("ForeignName returned %q; want one line of at most 400 bytes", name)
		}
	})
}
