package keyset

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/suite"
	"slotbench/internal/redis/rdb"
)

// TestSizesOfUnevenCollections measures only one key in a hundred, and checks
// the estimated bytes. The data includes collections with elements of different sizes,
// keys that are much longer than others with similar names, and keys with large
// elements.
func TestSizesOfUnevenCollections(t *testing.T) {
	suite.Long(t)
	t.Parallel()
	client, port := realServer(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	err := client.Eval(ctx, `
		local large = string.rep('x', 3000)
		for i = 1, 600 do
			local many = i % 150 == 0 and 20000 or 20 + i % 40
			for j = 1, many do
				local value = j % 25 == 0 and large or 'short'
				redis.call('HSET', '{a}page:' .. i, 'field' .. j, value)
				if many < 1000 then
					redis.call('SADD', '{a}tags:' .. i, value .. j)
					redis.call('ZADD', '{a}rank:' .. i, j, value .. j)
					redis.call('XADD', '{a}log:' .. i, '*', 'value', value)
					redis.call('RPUSH', '{a}list:' .. i, value)
				end
			end
			if i % 3 == 0 and many < 1000 then
				redis.call('XGROUP', 'CREATE', '{a}log:' .. i, 'group', '0')
				redis.call('XREADGROUP', 'GROUP', 'group', 'one', 'COUNT', 50, 'STREAMS', '{a}log:' .. i, '>')
			end
			redis.call('SET', '{a}text:' .. i, string.rep('y', i * 7))
			redis.call('SET', '{a}gone:' .. i, large, 'PX', 1)
		end
		return 1`, []string{"{a}"}).Err()
	if err != nil {
		t.Fatal(err)
	}
	keys, err := client.Keys(ctx, "*").Result()
	if err != nil {
		t.Fatal(err)
	}
	truth := 0.0
	for _, key := range keys {
		if size, err := client.MemoryUsage(ctx, key, 0).Result(); err == nil {
			truth += float64(size)
		}
	}
	s, err := Read(ctx, []string{"redis://127.0.0.1:" + port}, Options{Sample: 100})
	if err != nil {
		t.Fatal(err)
	}
	reported := math.Sqrt(s.BytesVariance) / truth // the standard error that the summary reports, relative to the true size
	if off := float64(s.Bytes)/truth - 1; math.Abs(off) > 0.01+4*reported || reported > 0.05 || s.Measured > uint64(len(keys)/2) || !s.Sampled {
		t.Errorf("%d bytes are %.1f %% off, reported ± %.1f %%, with %d of %d keys measured", s.Bytes, 100*off, 100*reported, s.Measured, len(keys))
	}
	if longest := s.Values.Kind(rdb.Hash); longest.Elements < 80_000 {
		t.Errorf("hashes have %d elements, want at least 80000", longest.Elements)
	}
	if n := s.Inputs[0].Nodes; len(n) != 1 || math.Abs(float64(n[0].Summed)/float64(n[0].Reported)-1) > 0.2 || n[0].Summed != s.Bytes {
		t.Errorf("node memory = %+v; want one node whose summed bytes equal the summary's and are within 20 %% of the reported ones", n)
	}
}

// TestLongCollectionsAreEstimated measures a sample of a long hash. The
// estimate must be within 10 %, and must have a variance unless it is exact.
func TestLongCollectionsAreEstimated(t *testing.T) {
	suite.Long(t)
	t.Parallel()
	client, _ := realServer(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := client.Eval(ctx, `for j = 1, 20000 do redis.call('HSET', KEYS[1], 'field' .. j, string.rep('x', j % 500)) end return 1`, []string{"h"}).Err()
	if err != nil {
		t.Fatal(err)
	}
	whole, _, err := measure(ctx, client, []keyLength{{key: "h", kind: rdb.Hash, length: 20000}}, 1<<15, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	part, spread, err := measure(ctx, client, []keyLength{{key: "h", kind: rdb.Hash, length: 20000}}, 4096, time.Now())
	if off := float64(part[0].Bytes) - float64(whole[0].Bytes); err != nil || spread == 0 && off != 0 || math.Abs(off) > 0.1*float64(whole[0].Bytes) {
		t.Errorf("estimated %d bytes, exact size %d, variance %v, error %v", part[0].Bytes, whole[0].Bytes, spread, err)
	}
}

func TestBytesOfKeysInINFO(t *testing.T) {
	info := func(fields ...string) string { return "# Memory\r\n" + strings.Join(fields, "\r\n") + "\r\n" }
	all := []string{"used_memory:1000", "used_memory_startup:100", "used_memory_dataset:600"}
	for _, test := range []struct {
		info string
		want uint64
	}{
		{info(all...), 900},
		{info(append(all, "mem_total_replication_buffers:50", "mem_replication_backlog:30", "mem_clients_slaves:10", "mem_clients_normal:5")...), 845},
		{info(append(all, "mem_replication_backlog:30", "mem_clients_slaves:10")...), 860},
		{info(append(all, "mem_clients_normal:5000")...), 0},
		{info("used_memory:1000"), 0},
		{info(append(all, "mem_allocator:go")...), 600},
	} {
		if got := bytesOfKeys(test.info); got != test.want {
			t.Errorf("%s: %d, want %d", fmt.Sprintf("%q", test.info), got, test.want)
		}
	}
}
