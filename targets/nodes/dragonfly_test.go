package nodes

import "testing"

const dragonflyInfo = "dragonfly_version:df-v1.40.1\r\n"

func TestEvictsFrom(t *testing.T) {
	const cache = dragonflyInfo + "maxmemory:1000000\r\ncache_mode:cache\r\nthread_count:1\r\nnum_entries:1000\r\n"
	for _, c := range []struct {
		name, info string
		used, rss  int64
	}{
		{"Redis", "maxmemory:1000000\r\nmaxmemory_policy:allkeys-lru\r\n", 0, 0},
		{"store", dragonflyInfo + "maxmemory:1000000\r\ncache_mode:store\r\n", 0, 0},
		{"small values", cache + "prime_capacity:1160\r\nobject_used_memory:1000\r\n", 900_000, 900_000},
		{"large values", cache + "prime_capacity:1160\r\nobject_used_memory:500000\r\n", 800_000, 900_000},
		{"empty table", cache + "prime_capacity:9000\r\nobject_used_memory:500000\r\n", 700_000, 900_000},
		{"unknown table", cache, 700_000, 900_000},
	} {
		if used, rss := ParseInfo(c.info).evictsFrom(); used != c.used || rss != c.rss {
			t.Errorf("%s: evicts from %d used or %d resident bytes, want %d or %d", c.name, used, rss, c.used, c.rss)
		}
	}
}

func TestReplicaOfDragonfly(t *testing.T) {
	for line, want := range map[string]bool{
		"state=online,lag=0": true, "state=stable_sync,lag=1000": true,
		"state=online,lag=5000": false, "state=full_sync,lag=0": false, "state=online": false,
	} {
		if got := ParseInfo(dragonflyInfo + "slave0:ip=127.0.0.1,port=14790," + line + "\r\n").ReplicaWithin(64 << 10); got != want {
			t.Errorf("%s: up to date = %t, want %t", line, got, want)
		}
	}
}

func TestViewOfEmulatedReplica(t *testing.T) {
	view, err := ParseView(" 127.0.0.1:14176@14176 master - 0 0 0 connected 0-16383\n"+
		"4b05a08c 127.0.0.1:14790@14790 myself,slave  0 0 0 connected\n\r\n", "")
	if err != nil || !view.IsReplica() || view.Primaries[0].Port != 14176 || view.Replicas[0].Of != view.Owner(0) {
		t.Errorf("ParseView = %+v, %v; want a replica of the node on port 14176", view, err)
	}
}
