package keyset

// This file turns the replies to MEMORY USAGE into the sizes that memory.go defines.

import (
	"context"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// isModelled reports whether a product stores its keys as Redis and Valkey do. The MEMORY USAGE of
// the built-in server is exact, and includes its tables.
func isModelled(p product.Product) bool { return !p.Unmodelled && p.Name != product.Reference }

// entriesOf returns what the keys of a running server take beyond MEMORY USAGE and the
// product's KeyOverheadBytes.
func entriesOf(p product.Product, server *rdb.Info) rdb.Entries {
	if !isModelled(p) {
		return rdb.Entries{KeyBytes: p.FreeTableBytes}
	}
	return server.Entries()
}

// MeanEntryBytes returns the mean table entries of the keys on a node of a cluster, for sizes that
// are known only by slot.
func MeanEntryBytes(info serverinfo.Info) float64 {
	traits, _ := product.Identify(info)
	entries := entriesOf(traits, new(modelledServer(info)))
	counts := info.Subfields("db0")
	keys, _ := strconv.ParseFloat(counts["keys"], 64) // a missing count is 0
	expiring, _ := strconv.ParseFloat(counts["expires"], 64)
	return float64(entries.KeyBytes) + float64(entries.ExpiryBytes)*expiring/max(keys, 1)
}

// isMiscounted reports whether a key's size comes from a MEMORY USAGE that needs a correction.
func (n *nodeScan) isMiscounted(k *liveKey) bool {
	return n.miscounts(k.Kind) && !n.o.Like.asReported && k.HasBytes && k.refused == ""
}

// miscounts reports whether the server's MEMORY USAGE of a type needs a correction.
func (n *nodeScan) miscounts(kind rdb.Kind) bool {
	if kind == rdb.Stream {
		return n.miscountsStreams
	}
	return n.isModelled && n.estimator.Miscounts(kind)
}

// leastRoughBytes leaves out the small collections, which are mostly packed and then have exact sizes.
const leastRoughBytes = 8 << 10

// isRough reports whether a key gets Key.Rough. A server that counts pending entries exactly also sizes all collections exactly.
// An unmodelled product shares only the code of its streams with Redis.
func (n *nodeScan) isRough(k *liveKey) bool {
	mayBeRough := k.Kind == rdb.Stream || (n.isModelled && k.Kind.MayBeRough())
	return n.miscountsStreams && mayBeRough && k.HasBytes && k.Bytes >= leastRoughBytes
}

// showsOtherAllocator reports whether a key proves that the server rounds otherwise than the model.
func (n *nodeScan) showsOtherAllocator(k *liveKey) bool {
	isMeasured := n.isModelled && k.HasBytes && k.refused == "" && !k.KindGuessed
	return isMeasured && n.estimator.RoundsOtherwise(k.usage())
}

func (k *liveKey) usage() *rdb.Usage {
	return &rdb.Usage{
		Bytes: k.Bytes, NameBytes: len(k.name), Expires: k.Expires(), Kind: k.Kind,
		Elements: k.Elements, IsTable: k.isTable, GroupBytes: uint64(k.groups.Bytes),
	}
}

// corrected returns the memory of a key without its table entries, and the room in it if it is a stream.
func (n *nodeScan) corrected(k *liveKey) (bytes, roomBytes uint64) {
	if !n.isMiscounted(k) {
		return k.Bytes, 0
	}
	return n.estimator.Corrected(k.usage())
}

// finalBytes returns the size that a key will have, unless it is a stream that loses its room.
func (n *nodeScan) finalBytes(k *liveKey) uint64 {
	bytes, _ := n.corrected(k)
	return bytes + n.entries.Of(k.Expires(), k.Shared)
}

// readTables asks for the encodings on which a correction depends.
func (s *scanner) readTables(ctx context.Context, keys []liveKey) error {
	unclear := pick(keys, func(k *liveKey) bool { return s.isMiscounted(k) && s.estimator.MayBeTable(k.usage()) })
	err := s.askObject(ctx, "ENCODING", unclear, func(k *liveKey, reply *redisclient.Reply) {
		name, _ := reply.Text() // the key may have been deleted meanwhile
		encoding := rdb.ParseEncoding(name)
		k.isTable = encoding == rdb.EncodingHashtable || encoding == rdb.EncodingSkiplist
	})
	uncounted := lists.Where(unclear, func(k *liveKey) bool { return k.isTable && !k.counted })
	if err == nil && len(uncounted) > 0 && s.touches && s.o.Like.readsLengths {
		s.warnOfTouch("the lengths of large collections")
		err = readLengths(ctx, s.client, uncounted)
	}
	for _, k := range unclear {
		if s.noObject { // its size stays as it is, as that of a table without a length does
			k.isTable = true
		}
		s.uncorrected = s.uncorrected || s.noObject || (k.isTable && !k.counted && !k.KindGuessed)
	}
	return err
}

// readShared asks which integers are shared. Similar keys mostly agree in that, so it is asked
// where their other traits were, and of all as soon as two differ.
func (s *scanner) readShared(ctx context.Context, keys []liveKey) error {
	if s.entries.SharedBytes == 0 {
		return nil
	}
	small := pick(keys, func(k *liveKey) bool {
		return k.Kind == rdb.String && k.HasBytes && k.Bytes <= s.estimator.String(len(k.name), 0, true)
	})
	var asked []*liveKey
	for _, k := range small {
		k.Shared = k.class.shared > 0
		if !k.Estimated || (k.class.shared > 0) == (k.class.unshared > 0) {
			asked = append(asked, k)
		}
	}
	return s.askObject(ctx, "REFCOUNT", asked, func(k *liveKey, reply *redisclient.Reply) {
		references, _ := reply.Int64()
		if k.Shared = references > 1; k.Shared {
			k.class.shared++
		} else {
			k.class.unshared++
		}
	})
}
