package main

import (
	"fmt"
	"regexp"
	"testing"
)

func TestExpiredKeysOfATableNameTheirTime(t *testing.T) {
	dated := regexp.MustCompile(`1 key had expired by \d{4}-\d\d-\d\d \d\d:\d\d UTC, when analyze read the input`)
	table := writeFile(t, "keys.csv", "key,bytes,expiry\na,10,2001-01-01T00:00:00\nb,10,\n")
	summary := writeFile(t, "part", expect(t, []string{"keys", table, "--partial"}))
	for _, input := range []string{table, summary} {
		if out := expect(t, []string{"keys", input}); !dated.MatchString(out) {
			t.Errorf("want %s in:\n%s", dated, out)
		}
	}
	withTTL := writeFile(t, "keys.csv", "key,bytes,expiry,ttl\na,10,2001-01-01T00:00:00,0\nb,10,2001-01-01T00:01:00,60\n")
	expect(t, []string{"keys", withTTL}, "1 key had already expired")
}

func TestSmallHashesComeWithoutAPromise(t *testing.T) {
	expect(t, []string{"keys", writeFile(t, "dump.rdb", rdbOf(numbered("o:%d", 10_000, 20)))}, "small hashes", "!half", "!most of it")
}

func TestUsedMemoryOfADumpShowsIfAFifthIsUnexplained(t *testing.T) {
	keys := numbered("user:%d", 1000, 100)
	bytes := keysReport(t, rdbOf(keys), "-").Bytes
	for percent, want := range map[uint64]string{79: "of which the keys are 79.0 %", 81: "!of which the keys are"} {
		dump := writeFile(t, "dump.rdb", rdbOf(keys, "used-mem", fmt.Sprint(bytes*100/percent)))
		expect(t, []string{"keys", dump}, want)
	}
}
