package serverinfo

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
		if used, rss := evictsFrom(Parse(c.info)); used != c.used || rss != c.rss {
			t.Errorf("%s: evicts from %d used or %d resident bytes, want %d or %d", c.name, used, rss, c.used, c.rss)
		}
	}
}
