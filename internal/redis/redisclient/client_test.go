package redisclient_test

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/testkit"
)

func open(t *testing.T, o redisclient.Options) redisclient.Client {
	t.Helper()
	client := redisclient.New(o)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func TestBatchHoldsEveryKindOfReply(t *testing.T) {
	client := open(t, redisclient.Options{Addr: peer.Start(t)})
	var batch redisclient.Batch
	missing := batch.Add("GET", "k")
	length := batch.Add("RPUSH", "k", "a", "b")
	refused := batch.Add("GET", "k")
	list := batch.Add("LRANGE", "k", 0, -1)
	page := batch.Add("SCAN", "0")
	if err := client.Send(t.Context(), batch); err != nil {
		t.Fatalf("error replies count as a failure: %v", err)
	}
	if _, err := missing.Text(); !errors.Is(err, redisclient.ErrNil) || !errors.Is(batch.Err(), redisclient.ErrNil) {
		t.Errorf("a missing key: %v; the batch's first error: %v", err, batch.Err())
	}
	if n, err := length.Int64(); n != 2 || err != nil {
		t.Errorf("RPUSH: %d, %v", n, err)
	}
	if !redisclient.HasCode(refused.Err(), "WRONGTYPE") || redisclient.HasCode(refused.Err(), "WRONG") {
		t.Errorf("GET of a list: %v", refused.Err())
	}
	if elements, err := list.StringSlice(); !slices.Equal(elements, []string{"a", "b"}) {
		t.Errorf("LRANGE: %q, %v", elements, err)
	}
	if _, err := list.Int64(); err == nil || redisclient.IsErrorReply(err) {
		t.Errorf("a list read as an integer: %v", err)
	}
	if cursor, keys, err := page.Page(); cursor != "0" || !slices.Equal(keys, []string{"k"}) {
		t.Errorf("SCAN: %q, %q, %v", cursor, keys, err)
	}
}

func TestLoginAndDatabase(t *testing.T) {
	addr := peer.Start(t)
	admin := open(t, redisclient.Options{Addr: addr})
	if err := admin.Do(t.Context(), "ACL", "SETUSER", "me", "on", "nopass", "+@all", "~*").Err(); err != nil {
		t.Fatal(err)
	}
	me := open(t, redisclient.Options{Addr: addr, Connection: endpoint.Connection{Username: "me", DB: 3}})
	if name, err := me.Do(t.Context(), "ACL", "WHOAMI").Text(); name != "me" {
		t.Errorf("a user with an empty password is %q, %v", name, err)
	}
	var batch redisclient.Batch
	batch.Add("SET", "k", "v")
	if err := errors.Join(me.Send(t.Context(), batch), batch.Err()); err != nil {
		t.Fatal(err)
	}
	if keys, err := admin.Do(t.Context(), "DBSIZE").Int64(); keys != 0 || err != nil {
		t.Errorf("database 0 has %d keys, %v; want the key in database 3", keys, err)
	}
	stranger := open(t, redisclient.Options{Addr: addr, Connection: endpoint.Connection{Username: "nobody", Password: "x"}})
	if err := errors.Join(stranger.Send(t.Context(), batch), batch.Err()); !redisclient.HasCode(err, "WRONGPASS") {
		t.Errorf("a batch after a refused login: %v", err)
	}
}

func TestFailedDialIsNoReply(t *testing.T) {
	err := open(t, redisclient.Options{Addr: fmt.Sprint("127.0.0.1:", testkit.Port(t))}).Do(t.Context(), "PING").Err()
	if failed, is := errors.AsType[*net.OpError](err); !is || failed.Op != "dial" || redisclient.IsErrorReply(err) {
		t.Errorf("got %v, want the error of the dial", err)
	}
}
