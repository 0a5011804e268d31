package system

import (
	"fmt"
	"slices"
	"strings"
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

func TestClusterMode(t *testing.T) {
	yes, no := []string{"cluster-enabled no", "--Cluster-Enabled=YES"}, []string{"cluster-enabled 'no'"}
	for _, c := range []struct {
		Options
		want string
	}{
		{Options{Target: products.Redis, Nodes: 1, Replicas: 1}, "standalone: true"},
		{Options{Target: products.Redis, Nodes: 1, ServerArgs: yes}, "standalone: false"},
		{Options{Target: products.Redis, ServerArgs: yes}, "standalone: false"},
		{Options{Target: products.Redis, ServerArgs: no}, "use --nodes 1"},
		{Options{Target: products.Redis, ServerArgs: []string{"cluster-enabled yes --port 1"}}, "want 'cluster-enabled yes'"},
		{Options{Target: products.Dragonfly, ServerArgs: yes}, "--emulated"},
		{Options{Nodes: 1, Replicas: 1}, "standalone: false"},
		{Options{Nodes: 1, ServerArgs: no}, "standalone: true"},
		{Options{Nodes: 1, ServerArgs: no, Control: ControlPushed}, "needs a cluster"},
	} {
		err := c.Check()
		got := fmt.Sprint("standalone: ", c.LaunchesStandalone())
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
