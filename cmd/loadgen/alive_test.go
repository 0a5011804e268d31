package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// seldomWritten writes about a quarter of its keys within their time to live, at 100 ops/s.
const seldomWritten = `name: seldom
keys: 900
families:
  - {name: a, key: "a:%d", value_size: 300}
  - {name: b, key: "b:%d"}
operations:
  - {command: GET, weight: 30000}
  - {command: SET, ttl: 1d}
`

func TestTheLoadLineCountsTheKeysThatExist(t *testing.T) {
	testkit.Long(t)
	_, up := bringUp(t, "--nodes", "1")
	folder := t.TempDir()
	file := filepath.Join(folder, "w.yaml")
	if err := os.WriteFile(file, []byte(seldomWritten), 0o600); err != nil {
		t.Fatal(err)
	}
	client := clientOf(t, up.Addrs[0])
	const others = 40
	for i := range others {
		client.Set(t.Context(), fmt.Sprint("other", i), "v", 0)
	}
	line := fmt.Sprintf("run redis://%s -w %s --rate 100 --requests 20 --warmup 1s --allow-data --preload-rate 0 --keep --out %s",
		up.Addrs[0], file, filepath.Join(folder, "run"))
	said := func(line, pattern string) int {
		out, err := outputOf(t.Context(), line)
		found := regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(strings.Fields(out), " "))
		if err != nil || found == nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		n, _ := strconv.Atoi(found[1])
		return n
	}
	planned := said(line+" --dry-run", `alive (\d+) of 900 keys`)
	reported := said(line, `900 keys, (\d+) alive at the start,`)
	held := len(client.Keys(t.Context(), "*").Val()) - others
	// The server counts a key that has just expired until it finds it, which KEYS makes it do.
	if planned != held || reported < held {
		t.Errorf("the dry run says %d keys, and the run %d; the server holds %d", planned, reported, held)
	}
}

func TestTheLoadLineLeavesOutKeysThatExpireInTheWarmUp(t *testing.T) {
	testkit.Long(t)
	_, up := bringUp(t, "--nodes", "1")
	folder := t.TempDir()
	file := filepath.Join(folder, "w.yaml")
	const shortLived = `name: short
keys: 400
families:
  - {name: brief, key: "brief:%d", share: 3, ttl: 20ms}
  - {name: lasting, key: "lasting:%d"}
operations:
  - {command: GET}
`
	if err := os.WriteFile(file, []byte(shortLived), 0o600); err != nil {
		t.Fatal(err)
	}
	client := clientOf(t, up.Addrs[0])
	for i := range 40 {
		client.Set(t.Context(), fmt.Sprint("other", i), "v", 0)
	}
	line := fmt.Sprintf("run redis://%s -w %s --rate 4000 --requests 20 --warmup 2s --allow-data --out %s",
		up.Addrs[0], file, filepath.Join(folder, "run"))
	for _, c := range []struct{ flags, want string }{
		{" --dry-run", `about (29\d|300) will expire in the 2\S* s before the measurement begins`},
		{"", `400 keys, 100 alive at the start`},
	} {
		out, err := outputOf(t.Context(), line+c.flags)
		if err != nil || !regexp.MustCompile(c.want).MatchString(strings.Join(strings.Fields(out), " ")) {
			t.Errorf("%s: %v; want %s in\n%s", line+c.flags, err, c.want, out)
		}
	}
}

func TestPlantedMissesThatAreNotFilledGetAWarning(t *testing.T) {
	testkit.Long(t)
	_, up := bringUp(t, "--nodes", "1")
	for flags, want := range map[string]bool{"-w twitter-22": true, "-w twitter-22 --keep": false, "-w uniform": false} {
		out, err := outputOf(t.Context(), fmt.Sprintf("run redis://%s --keys 100 --fill-misses --dry-run %s", up.Addrs[0], flags))
		if err != nil || strings.Contains(out, "--fill-misses does not fill") != want {
			t.Errorf("%s: %v; want a warning: %v\n%s", flags, err, want, out)
		}
	}
}
