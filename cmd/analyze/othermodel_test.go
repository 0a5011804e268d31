package main

import (
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/load/recording"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes/scripted"
)

// TestModelsAreNotDragonflys gives cache and size each kind of file that can come from Dragonfly.
func TestModelsAreNotDragonflys(t *testing.T) {
	snapshot := testkit.Decoded(t, "../../internal/redis/rdb/testdata/snapshots/lzf")
	const warning = `"code":"model_of_other_product"`
	log := evenReads(t, 100, 3000)
	recorded := recording.Recording{Dir: filepath.Dir(log)}
	recorded.Nodes = []recording.Node{{Log: filepath.Base(log), Dump: "keys.rdb", Before: "info.txt"}}
	for name, content := range map[string]string{
		"keys.rdb": "REDIS0009\xfa\x05ctime\xc2\x00\xf1\x53\x65\xfe\x00\x00\x06user:1\x05value\x00\x06user:2\x05value\xff\x00\x00\x00\x00\x00\x00\x00\x00",
		"info.txt": "redis_version:7.4.0\r\ndragonfly_version:df-v1.40.1\r\n",
	} {
		if err := os.WriteFile(recorded.Path(name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := recorded.Save(); err != nil {
		t.Fatal(err)
	}
	cache := []string{"cache", "--value-size", "10kb", "--format", "json"}
	for _, inputs := range [][]string{{log, snapshot}, {recorded.Dir}} {
		expect(t, append(cache, inputs...), warning, "unconfirmed_hit_ratio", "!agrees")
	}
	size := []string{"size", "--node-memory", "1gb", "--format", "json"}
	part := writeFile(t, "keys.part", expect(t, []string{"keys", snapshot, "--partial"}))
	for _, input := range []string{snapshot, recorded.Dir, part} {
		expect(t, append(size, input), warning)
	}
	expect(t, append(size, recorded.Path("keys.rdb")), "!"+warning)
}

func TestDiffOfASnapshotAndItsServer(t *testing.T) {
	snapshot := testkit.Decoded(t, "../../internal/redis/rdb/testdata/snapshots/lzf")
	server := "redis://" + scripted.StartSharded(t, [][]string{{"a"}, {"b"}})
	expect(t, []string{"diff", snapshot, server, "--format", "json"}, `"unit":"keys"`, "compared_by_keys", "!server_upgraded")
}
