package workloads

import "testing"

func TestKeepsPreload(t *testing.T) {
	for _, c := range []struct {
		family, operation string
		want              bool
	}{
		{"", "SET", true},
		{"", "MSET, keys: 2", true},
		{"", "SET, ttl: 1h", false},
		{"", "SET, insert: true", false},
		{"", "APPEND", false},
		{"", "DEL", false},
		{"preload: false", "SET", false},
		{"type: hash", "HSET", true},
		{"type: hash, universe: 100", "HSET", false},
		{"type: hash", "HDEL", false},
		{"type: list", "LRANGE", true},
		{"type: list", "LPUSH", false},
	} {
		spec, err := Parse("w.yaml", []byte(`{name: w, keys: 10, families: [{name: f, key: "k:{%d}", `+c.family+`}], operations: [{command: `+c.operation+`}]}`))
		if err != nil {
			t.Fatal(err)
		}
		if w, err := spec.Compile(Options{}); err != nil || w.KeepsPreload() != c.want {
			t.Errorf("%s on {%s}: want %t (error: %v)", c.operation, c.family, c.want, err)
		}
	}
}

func TestFindsAllKeys(t *testing.T) {
	for _, c := range []struct {
		family, operation string
		want              bool
	}{
		{"", "SET", true},
		{"", "APPEND", true},
		{"type: hash", "HGETALL", true},
		{"", "GET, misses: 0.1", false},
		{"", "SET, ttl: 1h", false},
		{"", "SET, insert: true", false},
		{"", "DEL", false},
		{"ttl: 1h", "GET", false},
		{"preload: false", "GET", false},
		{"type: list", "LPOP", false},
	} {
		spec, err := Parse("w.yaml", []byte(`{name: w, keys: 10, families: [{name: f, key: "k:{%d}", `+c.family+`}], operations: [{command: `+c.operation+`}]}`))
		if err != nil {
			t.Fatal(err)
		}
		if w, err := spec.Compile(Options{}); err != nil || w.FindsAllKeys() != c.want {
			t.Errorf("%s on {%s}: want %t (error: %v)", c.operation, c.family, c.want, err)
		}
	}
}
