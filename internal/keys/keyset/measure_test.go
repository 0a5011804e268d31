package keyset

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/testkit"
)

// TestSizesOfUnevenCollections asks about only one key in a hundred, and checks
// that the bytes are exact all the same. The data includes collections with elements of different sizes,
// keys that are much longer than others with similar names, and keys with large
// elements.
func TestSizesOfUnevenCollections(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	client, port := realServer(t, peer.Redis7)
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
				redis.call('XREADGROUP', 'GROUP', 'group', 'one', 'COUNT', 50, 'NOACK', 'STREAMS', '{a}log:' .. i, '>')
			end
			redis.call('SET', '{a}text:' .. i, string.rep('y', i * 7))
			redis.call('SET', '{a}gone:' .. i, large, 'PX', 1)
		end
		return 1`, []string{"{a}"}).Err()
	if err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the last key with a TTL has expired", func() bool {
		n, err := client.Exists(ctx, "{a}gone:600").Result()
		return err == nil && n == 0
	})
	keys, err := client.Keys(ctx, "*").Result()
	if err != nil {
		t.Fatal(err)
	}
	truth := 0.0
	for _, key := range keys {
		if size, err := client.MemoryUsage(ctx, key, 0).Result(); err == nil {
			truth += float64(size) + 18 // its entry in the table of keys
		}
		if strings.HasPrefix(key, "{a}log:") {
			const groupExcessBytes = 256 // of a group with one consumer, and nothing pending
			truth -= rdb.StreamExcessBytes + groupExcessBytes*float64(len(client.XInfoGroups(ctx, key).Val()))
		}
	}
	s, err := Read(ctx, []string{"redis://127.0.0.1:" + port}, Options{Sample: 100})
	if err != nil {
		t.Fatal(err)
	}
	if float64(s.Bytes) != truth || s.Sampled {
		t.Errorf("%d bytes, sampled: %v; want exactly %.0f", s.Bytes, s.Sampled, truth)
	}
	if n := s.Servers(); len(n) != 1 || !n[0].Compared || n[0].Keys != s.Bytes || n[0].Disagrees() {
		t.Errorf("servers = %+v; want one whose own figures agree with %d bytes", n, s.Bytes)
	}
	s, err = Read(ctx, []string{"redis://127.0.0.1:" + port}, Options{Sample: 100, Lengths: true})
	if hashes := s.Values.Kind(rdb.Hash); err != nil || hashes.Elements < 80_000 {
		t.Errorf("hashes have %d elements, want at least 80000; error %v", hashes.Elements, err)
	}
}

// TestExpiryDoesNotDependOnWhenTheScanBegan reads a server as if the scan had run for a day.
func TestExpiryDoesNotDependOnWhenTheScanBegan(t *testing.T) {
	const expirySeconds = 4_000_000_000
	for name, test := range map[string]struct {
		server *peer.Server
		write  string
	}{
		"key":   {peer.Redis7, "redis.call('SET', 'k', 'v', 'EXAT', ARGV[1])"},
		"field": {peer.Redis8, "redis.call('HSET', 'k', 'f', 'v') redis.call('HEXPIREAT', 'k', ARGV[1], 'FIELDS', 1, 'f')"},
	} {
		t.Run(name, func(t *testing.T) {
			addr := test.server.Start(t)
			peer.Dial(t, addr).Text("EVAL", test.write+" return 'OK'", "0", strconv.Itoa(expirySeconds))
			var expiry time.Time
			o := Options{Now: time.Now().Add(-24 * time.Hour), Threads: 1}
			o.Visit = func() func(*Key) {
				return func(k *Key) { expiry = time.UnixMilli(k.ExpireMillis) }
			}
			if _, err := Read(t.Context(), []string{"redis://" + addr}, o); err != nil {
				t.Fatal(err)
			}
			if want := time.Unix(expirySeconds, 0); expiry.Sub(want).Abs() > time.Hour {
				t.Errorf("the key expires at %s, want %s", expiry, want)
			}
		})
	}
}
