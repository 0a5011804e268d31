package product

import (
	"strings"
	"testing"
)

func TestIdentify(t *testing.T) {
	type info = map[string]string
	for _, test := range []struct {
		info          info
		name, version string
		title         string
	}{
		{info{}, "redis", "", "Redis"},
		{info{"redis_version": "7.0.15"}, "redis", "7.0.15", "Redis"},
		{info{"redis_version": "7.2.4", "server_name": "valkey", "valkey_version": "9.1.2"}, "valkey", "9.1.2", "Valkey"},
		{info{"redis_version": "7.4.0", "dragonfly_version": "df-v1.40.1"}, "dragonfly", "df-v1.40.1", "Dragonfly"},
		{info{"redis_version": "7.0.0", "slotbench_version": "1"}, "slotbench", "1", "slotbench"},
		{info{"redis_version": "6.2.0", "server_name": "other"}, "other", "6.2.0", "other"},
	} {
		p, version := Identify(test.info)
		if p.Name != test.name || version != test.version || p.String() != test.title {
			t.Errorf("%v: got %s %s (%s), want %s %s (%s)", test.info, p.Name, version, p, test.name, test.version, test.title)
		}
	}
}

// TestUnknownProductIsNotTrusted checks that a server which only imitates Redis does
// not inherit the traits of its row.
func TestUnknownProductIsNotTrusted(t *testing.T) {
	if p, _ := Identify(map[string]string{"redis_version": "7.0.0", "server_name": "other"}); p.CountsLookupsLikeRedis {
		t.Errorf("got %+v, want no traits", p)
	}
}

func TestMigrationWarnings(t *testing.T) {
	if got := Named("dragonfly").MigrationWarnings(); len(got) != 1 || strings.Contains(got[0].Text, "safe") {
		t.Errorf("Dragonfly: %v, want one warning that promises no safety", got)
	}
	if got := Named(Redis).MigrationWarnings(); got != nil {
		t.Errorf("Redis: %v", got)
	}
}

func TestOldDragonflyDoesNotCountStreamEntries(t *testing.T) {
	for version, want := range map[string]bool{"1.30.3": false, "1.31.0": true, "dev": true} {
		if got := Named("dragonfly").CountsStreamEntries(version); got != want || !Named(Redis).CountsStreamEntries(version) {
			t.Errorf("%s: got %t, want %t", version, got, want)
		}
	}
}

func TestOnlyOldRedisCountsCutOffWaits(t *testing.T) {
	for version, want := range map[string]bool{"7.0.15": true, "7.2.0": false, "8.4.0": false, "dev": false} {
		if got := Named(Redis).CountsCutOffWaits(version); got != want || Named("valkey").CountsCutOffWaits(version) {
			t.Errorf("%s: got %t, want %t", version, got, want)
		}
	}
}
