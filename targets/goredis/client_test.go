package goredis

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/targets"
)

func TestDefaultsAreThoseOfTheLibrary(t *testing.T) {
	addrs := []string{"127.0.0.1:1"}
	cluster, err := clusterOptions(targets.Access{}, addrs, Options{})
	if err != nil || !reflect.DeepEqual(cluster, &redis.ClusterOptions{Addrs: addrs, OTelRecorder: writeCounter{}}) {
		t.Errorf("for a cluster: got %+v, %v; want only the addresses", cluster, err)
	}
	alone, err := aloneOptions(targets.Access{}, addrs[0], Options{})
	if err != nil || !reflect.DeepEqual(alone, &redis.Options{Addr: addrs[0], OTelRecorder: writeCounter{}}) {
		t.Errorf("for a standalone server: got %+v, %v; want only the address", alone, err)
	}
}

// withOptions returns the options of a cluster's client for --resp 2 and the
// given JSON.
func withOptions(text string) (*redis.ClusterOptions, error) {
	o := Options{Protocol: 2}
	if err := json.Unmarshal([]byte(text), &o.Library); err != nil {
		return nil, err
	}
	return clusterOptions(targets.Access{}, []string{"node:1"}, o)
}

func TestOptionsAreSetOrRefused(t *testing.T) {
	got, err := withOptions(`{"ClusterStateReloadInterval": "1s", "pool_size": 3, "MaxRedirects": -1, "PoolFIFO": true}`)
	want := &redis.ClusterOptions{Protocol: 2, ClusterStateReloadInterval: time.Second, PoolSize: 3, MaxRedirects: -1, PoolFIFO: true}
	want.Addrs = []string{"node:1"}
	want.OTelRecorder = writeCounter{}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for text, want := range map[string]string{
		`{"Pool": 1}`:        "Pool: redis.ClusterOptions has no such field",
		`{"PoolSize": -1}`:   "want 0 or more",
		`{"PoolSize": 1.5}`:  "whole number",
		`{"DialTimeout": 5}`: "with its unit",
		`{"Protocol": 3}`:    "--resp sets it too",
		`{"Addrs": "x"}`:     "--target",
		`{"Dialer": 1}`:      "only a Go program",

		`{"MaintNotificationsConfig": {"x": 1}}`: "MaintNotificationsConfig.x: ",
	} {
		if _, err := withOptions(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzOptions(f *testing.F) {
	f.Add(`{"PoolSize": 3, "ReadTimeout": "1s", "MaintNotificationsConfig": {"Mode": "disabled"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := withOptions(text); err == nil && (got.Protocol != 2 || got.PoolSize < 0) {
			t.Errorf("accepted %+v", got)
		}
	})
}
