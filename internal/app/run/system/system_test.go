package system

import (
	"fmt"
	"slices"
	"testing"

	"slotbench/targets/products"
)

func TestServerArgs(t *testing.T) {
	given := []string{"io-threads 4", "--save ''", "maxmemory-policy=allkeys-lru"}
	for target, want := range map[string]string{
		products.Redis:     `["--io-threads" "4" "--save" "" "--maxmemory-policy" "allkeys-lru"]`,
		products.Dragonfly: `["--io-threads=4" "--save=" "--maxmemory-policy=allkeys-lru"]`,
	} {
		if got, err := (&Options{Target: target, ServerArgs: given}).args(); err != nil || fmt.Sprintf("%q", got) != want {
			t.Errorf("%s: %q, %v, want %s", target, got, err, want)
		}
	}
}

func TestParseCPUs(t *testing.T) {
	for text, want := range map[string][]int{"": nil, "0": {0}, "0,2-4": {0, 2, 3, 4}} {
		if got, err := ParseCPUs("--x", text); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{",", "-1", "1-", "2-1", "9999", "a", "1,,2"} {
		if got, err := ParseCPUs("--x", text); err == nil {
			t.Errorf("%q: %v, want an error", text, got)
		}
	}
}
