package clustermap

import (
	"strings"
	"testing"
)

// Parse must extract each shard's slots from the output of cloud services.
func TestCloud(t *testing.T) {
	const elastiCache = `{"ReplicationGroups": [{"ReplicationGroupId": "shop", "Status": "available", "ClusterEnabled": true, "NodeGroups": [
		{"NodeGroupId": "0002", "Status": "available", "Slots": "100-16383", "NodeGroupMembers": [{"CacheClusterId": "shop-0002-001", "CacheNodeId": "0001"}]},
		{"NodeGroupId": "0001", "Status": "available", "Slots": "0-98,99", "NodeGroupMembers": [{"CacheClusterId": "shop-0001-001", "CacheNodeId": "0001"}]}]}]}`
	const memoryDB = `{"Clusters": [{"Name": "shop", "NumberOfShards": 2, "Shards": [
		{"Name": "0001", "Status": "available", "Slots": "0-99", "Nodes": [{"Name": "shop-0001-001", "Endpoint": {"Address": "a.example", "Port": 6379}}]},
		{"Name": "0002", "Status": "available", "Slots": "100-16383", "Nodes": [{"Name": "shop-0002-001", "Endpoint": {"Address": "b.example", "Port": 6379}}]}]}]}`
	const want = "00 0001:6379 0-99; 00 0002:6379 100-16383"
	for _, text := range []string{elastiCache, memoryDB, elastiCache[strings.Index(elastiCache, "[\n"):strings.LastIndex(elastiCache, "}]}")]} {
		topology, form, err := Parse([]byte(text))
		if err != nil || form != Cloud {
			t.Errorf("%.60s: got form %s, error %v; want form Cloud", text, form, err)
		} else if got := oneLine(topology); got != want {
			t.Errorf("%.60s: %s, want %s", text, got, want)
		}
	}
	for text, want := range map[string]string{
		"[" + memoryDB + "," + memoryDB + "]":                        `shard "0001" occurs twice`,
		`{"Clusters": [{"Name": "shop", "NumberOfShards": 2}]}`:      "--show-shard-details",
		strings.Replace(memoryDB, "0-99", "0-99999", 1):              "shard 0001: slots 0-99999",
		strings.Replace(memoryDB, `"Name": "0001", `, "", 1):         "has no name",
		strings.Replace(elastiCache, `"100-16383"`, `"90-16383"`, 1): "two owners",
	} {
		if _, _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v, want %q", text, err, want)
		}
	}
}
