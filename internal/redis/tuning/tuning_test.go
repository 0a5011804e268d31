package tuning

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

func TestOnlyHarmlessSettingsPass(t *testing.T) {
	info := map[string]string{"redis_version": "7.0.15", "aof_enabled": "1", "maxmemory": "5"}
	got := Describe(info, map[string]string{
		"dir": "1", "requirepass": "1234", "hz": "10 --dir /", "appendfsync": "no\nport 1", "save": "60 1", "maxmemory": "7",
	})
	if want := (map[string]string{"appendonly": "yes", "save": "60 1", "maxmemory": "7"}); !maps.Equal(got.Settings, want) || got.String() != "Redis 7.0.15" {
		t.Errorf("got %v with %v, want %v", got, got.Settings, want)
	}
}

func TestReadKnowsOldNames(t *testing.T) {
	replies := map[string]string{"hash-max-ziplist-value": "hash-max-ziplist-value\n99", "save": "save\n"}
	got, err := Read(func(args ...string) (string, error) { return replies[args[2]], nil })
	if want := (map[string]string{"hash-max-listpack-value": "99", "save": ""}); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestDiffering(t *testing.T) {
	recorded := map[string]string{"hz": "10", "save": "", "appendonly": "yes", "activedefrag": "no"}
	if got := Differing(recorded, map[string]string{"hz": "50", "save": ""}); !slices.Equal(got, []string{"appendonly", "hz"}) {
		t.Errorf("got %v", got)
	}
}

// A server lists the values of these settings when it refuses another. None may be dropped.
func TestEveryValueOfServersIsHarmless(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		server := peer.Dial(t, s.Start(t))
		for name, before := range map[string]string{keyspaceEvents: "Use ", "maxmemory-policy": "following: ", "appendfsync": "following: "} {
			_, values, found := strings.Cut(server.Value("CONFIG", "SET", name, "?").Text, before)
			for value := range strings.SplitSeq(strings.Trim(values, "'."), ", ") {
				if !found || !Harmless(name, value) {
					t.Errorf("%s %q is dropped", name, value)
				}
			}
		}
	})
}
