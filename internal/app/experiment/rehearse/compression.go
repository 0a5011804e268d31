package rehearse

import (
	"bytes"
	"context"

	"github.com/klauspost/compress/s2"

	"slotbench/internal/redis/rdb"
	"slotbench/targets/nodes"
)

// MIGRATE compresses a key with LZF, which takes several times as long for random bytes as
// for text. So a big key is rehearsed with values that compress as well as a sample of its own.
const (
	sampledBytes    = 64 << 10 // of one key
	sampledParts    = 4        // of a string
	mostElements    = 200
	largestElement  = 1 << 20 // a key with larger elements is not sampled
	leastCompressed = 21      // Redis leaves shorter strings as they are
)

// readCompression sets the Compression of big keys from samples of their values. It stays
// unknown if the source is files, or refuses.
func (e *Experiment) readCompression(ctx context.Context, from *source, keys []BigKey) {
	if len(keys) == 0 || (from.url == "" && !from.Standalone) {
		return
	}
	n, err := e.connect(ctx)
	if err != nil {
		return
	}
	defer n.Close()
	owners, err := n.Topology(ctx)
	if err != nil {
		return
	}
	for i := range keys {
		if k := &keys[i]; k.name != "" && owners.Owner(k.Slot) >= 0 {
			k.Compression = compressionOf(sampleValues(ctx, n, owners.Owner(k.Slot), k))
		}
	}
}

func (k *BigKey) sampledElements() int {
	return int(min(max(sampledBytes*float64(max(k.Elements, 1))/k.Bytes, 1), mostElements))
}

// sampleValues returns some of the pieces of a key that the server compresses one by one.
func sampleValues(ctx context.Context, n *nodes.Nodes, node int, k *BigKey) (pieces [][]byte) {
	ask := func(args ...any) [][]byte {
		reply, _ := n.Do(ctx, node, args...) // a refusal leaves no sample
		return stringsIn(reply)
	}
	each := k.Bytes / float64(max(k.Elements, 1))
	count := k.sampledElements()
	switch kind := k.class.Kind; {
	case kind == rdb.String:
		for part := range int64(sampledParts) {
			from := part * int64(k.Bytes) / (sampledParts + 1) // its memory is more than its length
			pieces = append(pieces, ask("GETRANGE", k.name, from, from+sampledBytes/sampledParts-1)...)
		}
		return pieces
	case each > largestElement:
		return nil
	case kind == rdb.List: // lists and streams are compressed in nodes of many elements
		return [][]byte{bytes.Join(ask("LRANGE", k.name, 0, count-1), nil)}
	case kind == rdb.Stream:
		return [][]byte{bytes.Join(ask("XRANGE", k.name, "-", "+", "COUNT", count), nil)}
	case kind == rdb.Hash:
		return ask("HRANDFIELD", k.name, count, "WITHVALUES")
	}
	return nil // the time of sets is that of their elements
}

// stringsIn returns all strings in a reply.
func stringsIn(reply any) (all [][]byte) {
	switch reply := reply.(type) {
	case string:
		return [][]byte{[]byte(reply)}
	case []any:
		for _, part := range reply {
			all = append(all, stringsIn(part)...)
		}
	}
	return all
}

// compressionOf returns the factor by which pieces shrink, or 0 if they are empty. Snappy
// stands in for LZF: both only replace repetitions.
func compressionOf(pieces [][]byte) float64 {
	var plain, packed int
	for _, piece := range pieces {
		size := len(piece)
		if size >= leastCompressed {
			size = min(size, len(s2.EncodeSnappy(nil, piece)))
		}
		plain += len(piece)
		packed += size
	}
	return float64(plain) / float64(max(packed, 1))
}
