package workloads

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"slotbench/internal/load/request"
)

// The kinds of content of values.
const (
	contentRandom       = "random"
	contentUnique       = "unique"
	contentCompressible = "compressible"
)

// The bounds of a compression ratio.
const (
	minRatio = 1
	maxRatio = 100
)

// content fills values: from a pool of random bytes, or with new random bytes
// for each value if the pool is nil.
type content struct{ pool []byte }

// parseContent reads "random", "unique" or "compressible:3". Only the last has a
// ratio; for the others it is 0.
func parseContent(text string) (kind string, ratio float64, err error) {
	name, value, given := strings.Cut(text, ":")
	switch {
	case text == "" || text == contentRandom:
		return contentRandom, 0, nil
	case text == contentUnique:
		return contentUnique, 0, nil
	case name == contentCompressible && given:
		ratio, err = strconv.ParseFloat(value, 64)
		if err == nil && ratio >= minRatio && ratio <= maxRatio {
			return contentCompressible, ratio, nil
		}
		return "", 0, fmt.Errorf("%q: want a ratio from %d to %d, as in compressible:3", clip(text), minRatio, maxRatio)
	}
	return "", 0, fmt.Errorf("%q is unknown; want random, unique or compressible:RATIO", clip(text))
}

// newContent returns the source of the bytes in a family's values. Families
// with the same content share a pool.
func (w *Workload) newContent(text string) content {
	kind, ratio, _ := parseContent(text)
	switch kind {
	case contentUnique:
		return content{}
	case contentRandom:
		return content{w.pool}
	}
	if w.compressible[ratio] == nil {
		w.compressible[ratio] = newCompressiblePool(w.pool, ratio)
	}
	return content{w.compressible[ratio]}
}

// A compressible pool consists of blocks that begin with random bytes and end
// with zeros. The zeros of each block also cost a compressor some bytes.
const (
	compressibleBlock = 256
	runBytes          = 6 // approximate size of a compressed run of zeros: 3 to 8 bytes in LZ4, LZF and Deflate
)

func newCompressiblePool(random []byte, ratio float64) []byte {
	pool := make([]byte, len(random))
	fresh := int(math.Round(compressibleBlock/ratio)) - runBytes
	fresh = min(max(fresh, 0), compressibleBlock)
	if compressibleBlock-fresh <= runBytes { // too little to compress, so use only random bytes
		fresh = compressibleBlock
	}
	for at := 0; at < len(pool); at += compressibleBlock {
		end := min(at+fresh, len(pool))
		copy(pool[at:end], random[at:end])
	}
	return pool
}

// fill appends size bytes of content.
func (c content) fill(dst []byte, size int, r *random) []byte {
	if c.pool == nil {
		return fillUnique(dst, size, r)
	}
	for left := size; left > 0; left -= request.ChunkBytes {
		offset := r.next() % request.PoolBytes
		dst = append(dst, c.pool[offset:offset+uint64(min(left, request.ChunkBytes))]...)
	}
	return dst
}

func fillUnique(dst []byte, size int, r *random) []byte {
	for ; size >= 8; size -= 8 {
		dst = binary.LittleEndian.AppendUint64(dst, r.next())
	}
	if size > 0 {
		var tail [8]byte
		binary.LittleEndian.PutUint64(tail[:], r.next())
		dst = append(dst, tail[:size]...)
	}
	return dst
}
