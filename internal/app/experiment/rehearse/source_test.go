package rehearse

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestAPartOfAClusterIsNotRehearsed(t *testing.T) {
	for name, c := range map[string]struct{ first, last, of int }{
		"the first": {0, 0, 3}, "the middle one": {1, 1, 3}, "one of four": {2, 2, 4}, "two of three": {1, 2, 3},
	} {
		table := []byte("key,bytes\n")
		for i := range 300 {
			key := fmt.Appendf(nil, "user:%d", i)
			if node := int(slot.Of(key)) * c.of / int(slot.DefaultCount); c.first <= node && node <= c.last {
				table = fmt.Appendf(table, "%s,%d\n", key, 100+i)
			}
		}
		path := filepath.Join(t.TempDir(), "keys.csv")
		if err := os.WriteFile(path, table, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := (&Experiment{Inputs: []string{path}, From: c.of, To: 5}).readSource(t.Context(), silent{})
		if err == nil || !strings.Contains(err.Error(), "covers only the slots") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOneEmptyFileIsNotTwoNodes(t *testing.T) {
	const header, end = "REDIS0009\xfe\x00", "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	var keys, nodes []byte
	for i := range 300 {
		if key := fmt.Appendf(nil, "user:%d", i); slot.Of(key) < 5000 {
			keys = fmt.Appendf(keys, "\x00%c%s\x01v", len(key), key)
		}
	}
	for i, slots := range []string{"0-4999", "5000-9999", "10000-16383"} {
		nodes = fmt.Appendf(nodes, "%040d 127.0.0.1:%d@1 master - 0 0 1 connected %s\n", i, 7000+i, slots)
	}
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"a.rdb": header + string(keys) + end, "b.rdb": header + end, "nodes": string(nodes)} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, err := (&Experiment{Inputs: []string{"a.rdb", "b.rdb"}, Topology: "nodes", To: 5}).readSource(t.Context(), silent{})
	if err == nil || !strings.Contains(err.Error(), "covers only the slots") {
		t.Error(err)
	}
}
