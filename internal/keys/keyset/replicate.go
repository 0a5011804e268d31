package keyset

import (
	"bufio"
	"cmp"
	"context"
	"fmt"

	"slotbench/internal/load/tap"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
)

// replicate connects to a server as a replica, and reads the dump that the
// server sends.
func (w *worker) replicate(ctx context.Context, options redisclient.Options, o *Options) (Note, error) {
	conn, err := tap.Dial(ctx, options)
	if err != nil {
		return Note{}, err
	}
	defer conn.Close()
	release := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer release()
	replies, err := conn.Exchange([]string{"INFO"})
	if err != nil {
		return Note{}, cmp.Or(ctx.Err(), err)
	}
	cost, grave := memoryfit.BacklogCost(options.Addr, serverinfo.Parse(replies[0].Text))
	if grave && !o.AllowEviction {
		return Note{}, fmt.Errorf("%s: leave out --replication, or accept that with --allow-eviction", cost)
	}
	if cost != "" {
		o.warn(cost)
	}
	in := &input{reader: bufio.NewReaderSize(tap.Reader{Conn: conn, Bytes: o.Progress}, sniffBytes), dataMayFollow: true}
	handshake := resp.SyncHandshake{SyncIntroduction: resp.SyncIntroduction{KeysOnly: true}, Reader: true}
	if _, err = handshake.Run(in.reader, conn.SendCommand); err != nil && product.MeansNoCommand(err.Error()) {
		return Note{}, fmt.Errorf("%w: this server does not support Redis replication: read it without --replication, or read an RDB file of it, such as a backup", err)
	}
	if err == nil {
		_, _, err = resp.OpenSyncPayload(in.reader) // the dump marks its own end
	}
	if err == nil {
		err = in.readDump(ctx, o, []*worker{w})
	}
	return in.note, cmp.Or(ctx.Err(), err)
}
