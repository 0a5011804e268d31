package record

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/walk"
	"slotbench/internal/text/human"
)

// What is read before it is written to the file. Its DUMPs take the server about a millisecond
// if the keys are small.
const (
	keysPerBatch  = 256
	bytesPerBatch = 4 << 20
)

// saveTouched writes the keys that still exist as an RDB file.
func (n *node) saveTouched(ctx context.Context, keys map[int]map[string]bool) error {
	n.DumpMicros = n.ToMicros
	d := dumper{nowMillis: n.DumpMicros / 1e3, maxBytes: memoryfit.Of(n.info.Stats(0)).ForOneReply()}
	if n.allowEviction {
		d.maxBytes = math.Inf(1)
	}
	err := n.files.fill(n.name+".rdb", func(out *bufio.Writer) error {
		d.file = rdb.NewPayloadWriter(out, n.DumpMicros/1e6)
		for _, db := range slices.Sorted(maps.Keys(keys)) {
			options := n.options
			options.DB = db
			options.NoTouch = true
			// In the map's random order, the values so far tell the sizes of the next.
			if err := d.saveDatabase(ctx, options, slices.Collect(maps.Keys(keys[db]))); err != nil {
				return err
			}
		}
		return d.file.End()
	})
	if err == nil {
		n.Dump = n.name + ".rdb"
	}
	if err == nil && d.tooLarge > 0 {
		n.notices.Add(keysNotSaved.Newf("%s has no room to send a value of over %s, so the recording lacks %s; --allow-eviction reads such keys too.",
			n.Addr, human.Bytes(d.maxBytes), human.Counted(d.tooLarge, "key")).About(n.Addr))
	}
	return err
}

// dumper copies keys into a file.
type dumper struct {
	file      *rdb.PayloadWriter
	nowMillis int64   // the times to live count from here
	maxBytes  float64 // of one value
	tooLarge  int     // counts the keys that were left out for that
}

func (d *dumper) saveDatabase(ctx context.Context, options redisclient.Options, all []string) error {
	server := walk.New(redisclient.New(options), walk.Options{})
	defer server.Close()
	var held walk.Window
	for keys := range slices.Chunk(all, keysPerBatch) {
		sizes, err := d.sizesOf(ctx, server, keys)
		for err == nil && len(keys) > 0 {
			n := held.Take(bytesPerBatch, sizes)
			err = d.save(ctx, server, keys[:n], sizes[:n], &held)
			keys = keys[n:]
			sizes = sizes[n:]
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sizesOf returns about how large the values of keys are, or 0 where the server does not tell.
func (d *dumper) sizesOf(ctx context.Context, server *walk.Walker, keys []string) ([]int, error) {
	var samples []any
	if !math.IsInf(d.maxBytes, 1) {
		samples = []any{"SAMPLES", 0} // a sample may miss the large elements, and DUMP visits all anyway
	}
	var usage, lengths redisclient.Batch
	for _, key := range keys {
		usage.Add(append([]any{"MEMORY", "USAGE", key}, samples...)...)
	}
	if err := server.Send(ctx, usage); err != nil {
		return nil, err
	}
	for i, reply := range usage {
		if err := reply.Err(); err != nil && !errors.Is(err, redisclient.ErrNil) {
			usage[i] = lengths.Add("STRLEN", keys[i])
		}
	}
	err := server.Send(ctx, lengths)
	return lists.Map(usage, func(reply *redisclient.Reply) int {
		size, _ := reply.Int64()
		return int(size)
	}), err
}

func (d *dumper) save(ctx context.Context, server *walk.Walker, keys []string, sizes []int, held *walk.Window) error {
	const ttlBytes = 16
	var batch redisclient.Batch
	var expected []int
	for i, key := range keys {
		if float64(sizes[i]) > d.maxBytes {
			d.tooLarge++
			continue
		}
		batch.Add("DUMP", key)
		batch.Add("PTTL", key)
		expected = append(expected, sizes[i], ttlBytes)
	}
	if err := server.Fetch(ctx, batch, expected); err != nil {
		return err
	}
	for pair := range slices.Chunk(batch, 2) {
		payload, errDump := pair[0].Text()
		left, errTTL := pair[1].Int64()
		held.Saw(len(payload))
		var expiry int64
		switch {
		case errors.Is(errDump, redisclient.ErrNil) || left == -2: // the key is gone
			continue
		case errDump != nil || errTTL != nil:
			return cmp.Or(errDump, errTTL)
		case left >= 0:
			expiry = d.nowMillis + left
		}
		if err := d.file.Add(server.Options().DB, pair[0].Args()[1].(string), expiry, []byte(payload)); err != nil {
			return err
		}
	}
	return nil
}
