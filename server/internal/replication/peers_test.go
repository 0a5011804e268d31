package replication_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/replication"
	"slotbench/server/internal/store"
)

// startPrimary runs a server with replication.Primary, and returns its address.
// The server has the command CHANGE, which adds its arguments to the journal as
// a command.
func startPrimary(t *testing.T) (addr string) {
	t.Helper()
	config := server.DefaultConfig(1)
	config.Bind, config.Port = []string{"127.0.0.1"}, 0
	s, err := server.Listen(config, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	log := journal.New(0, 0)
	p := replication.NewPrimary(replication.PrimaryConfig{
		Journal: log,
		Snapshot: func(_ context.Context, w io.Writer, at func()) error {
			at()
			_, err := io.WriteString(w, "REDIS0010\xff\x00\x00\x00\x00\x00\x00\x00\x00")
			return err
		},
		Moment:   func(_ context.Context, do func()) error { do(); return nil },
		Record:   func(bool) {},
		OnAppend: s.PassChanges,
		OnTooFew: func(bool) {},
		Settings: func() replication.PrimarySettings {
			return replication.PrimarySettings{Diskless: true, BacklogBytes: 1 << 20, PingSeconds: 10, TimeoutSeconds: 60}
		},
		NowMillis: func() int64 { return time.Now().UnixMilli() },
		Log:       slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	peer.Run(t, func(ctx context.Context) error { p.Run(ctx); return nil })
	peer.Run(t, func(ctx context.Context) error {
		return s.Run(ctx, command.Config{Store: store.NewArena(slot.DefaultCount, 1), Journal: log, Replication: p,
			Commands: []command.Command{{Name: "change", Arity: -2, Run: func(c *command.Context) {
				frame := resp.AppendArray(nil, len(c.Args)-1)
				for _, arg := range c.Args[1:] {
					frame = resp.AppendBulk(frame, arg)
				}
				c.Int(log.Append(frame))
			}}}})
	})
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port()))
}

// TestRedisFollows checks that a real server can be a replica of a Primary.
func TestRedisFollows(t *testing.T) {
	addr := startPrimary(t)
	host, port, _ := net.SplitHostPort(addr)
	ours, theirs := peer.Dial(t, addr), peer.Dial(t, peer.Redis7.Start(t, "--replicaof", host+" "+port))
	theirs.Await("master_link_status:up", "INFO", "replication")
	ours.Do("CHANGE", "SET", "k", "v")
	ours.Do("CHANGE", "INCR", "n")
	theirs.Await("\r\n1\r\n", "GET", "n")
	if got := theirs.Text("GET", "k"); got != "v" {
		t.Errorf("the replica has the last change, but k holds %q; want v", got)
	}
}
