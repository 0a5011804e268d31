package goredis

import (
	"encoding/json"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

func TestDefaultsAreThoseOfTheLibrary(t *testing.T) {
	addrs := []string{"127.0.0.1:1"}
	cluster, err := clusterOptions(targets.Access{}, addrs, Options{})
	if err != nil || !reflect.DeepEqual(cluster, &redis.ClusterOptions{Addrs: addrs}) {
		t.Errorf("for a cluster: got %+v, %v; want only the addresses", cluster, err)
	}
	alone, err := aloneOptions(targets.Access{}, addrs[0], Options{})
	if err != nil || !reflect.DeepEqual(alone, &redis.Options{Addr: addrs[0]}) {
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

// TestRepeatsAreCounted uses a server that closes the connection when it reads
// a SET. go-redis repeats the command three times, and each may have been run.
func TestRepeatsAreCounted(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	sets := 0
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			buffer := make([]byte, 4096)
			for n, err := conn.Read(buffer); err == nil; n, err = conn.Read(buffer) {
				if strings.Contains(string(buffer[:n]), "\nSET\r") {
					sets++
					break
				}
				_, _ = conn.Write([]byte("-ERR unknown command\r\n"))
			}
			conn.Close()
		}
	})
	d, err := New(targets.Access{Addrs: []string{listener.Addr().String()}}, nil,
		Options{Protocol: 2, Library: map[string]any{"DisableIdentity": true}})
	if err != nil {
		t.Fatal(err)
	}
	b := &outcomeLog{}
	_, err = d.Run(testkit.Context(t), request.Load{
		Connections: 1, Requests: 1, DrainNanos: int64(testkit.Timeout), Sink: b,
		Streams: []request.Stream{{Source: &script{make: func(uint64) []string { return []string{"SET", "k", "v"} }}}},
	})
	d.Close()
	listener.Close()
	serving.Wait()
	if err != nil || len(b.seen) != 1 || b.seen[0].Status != request.Unknown || b.seen[0].Sent != 4 || sets != 4 {
		t.Errorf("got %+v and error %v, and the server read %d SETs; want one unknown request, written 4 times", b.seen, err, sets)
	}
}
