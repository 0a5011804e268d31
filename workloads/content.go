package workloads

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/load/request"
)

// The kinds of content of values.
const (
	contentRandom       = "random"
	contentUnique       = "unique"
	contentCompressible = "compressible"
	contentText         = "text"   // letters and digits
	contentFixed        = "fixed"  // the same letters and digits in every value
	contentRepeat       = "repeat" // one character
	contentFile         = "file"   // a whole file
	contentLines        = "lines"  // one of the lines of a file
)

// The bounds of a compression ratio.
const (
	minRatio = 1
	maxRatio = 100
)

// textLetters holds the characters of values that are text.
const textLetters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

// content fills values: from a pool of bytes, or with new random bytes for each
// value if the pool is nil.
type content struct {
	pool   []byte
	fixed  bool     // every value begins at the start of the pool
	values [][]byte // whole values, of which one is drawn; nil: values are filled
	plain  bool     // values must stay as they are, so they get no stamp
}

// parseContent reads a kind of content, such as "random" or "compressible:3", and
// returns it with the text after its colon.
func parseContent(text string) (kind, parameter string, err error) {
	kind, parameter, given := strings.Cut(cmp.Or(text, contentRandom), ":")
	switch {
	case !given && slices.Contains([]string{contentRandom, contentUnique, contentText, contentFixed}, kind):
	case kind == contentCompressible && given:
		if ratio, err := strconv.ParseFloat(parameter, 64); err != nil || !(ratio >= minRatio && ratio <= maxRatio) {
			return "", "", fmt.Errorf("%q: want a ratio from %d to %d, as in compressible:3", clip(text), minRatio, maxRatio)
		}
	case kind == contentRepeat && len(parameter) == 1:
	case (kind == contentFile || kind == contentLines) && parameter != "":
	default:
		return "", "", fmt.Errorf("%q is unknown; want random, unique or compressible:RATIO, or text, fixed, repeat:x, file:PATH or lines:PATH", clip(text))
	}
	return kind, parameter, nil
}

// isStamped reports whether values of a valid content begin with a stamp.
func isStamped(text string) bool {
	kind, _, _ := parseContent(text)
	return kind == contentRandom || kind == contentUnique || kind == contentCompressible
}

// newContent returns the source of the bytes in values. Equal contents share a
// pool. If the values come from a file, newContent sets own to their sizes.
func (w *Workload) newContent(text string, own *sizes) (c content, err error) {
	c, made := w.contents[text]
	if !made {
		kind, parameter, _ := parseContent(text)
		c = content{pool: w.pool, plain: !isStamped(text), fixed: kind == contentFixed || kind == contentRepeat}
		switch kind {
		case contentUnique:
			c.pool = nil
		case contentCompressible:
			ratio, _ := strconv.ParseFloat(parameter, 64)
			c.pool = newCompressiblePool(w.pool, ratio)
		case contentRepeat:
			c.pool = bytes.Repeat([]byte(parameter), request.ChunkBytes)
		case contentFile, contentLines:
			if c.values, err = readValues(w.useFile(parameter), kind == contentLines); err != nil {
				return content{}, err
			}
			fallthrough // for {value:SIZE}
		case contentText, contentFixed:
			c.pool = make([]byte, len(w.pool))
			for i, b := range w.pool {
				c.pool[i] = textLetters[b%byte(len(textLetters))]
			}
		}
		w.contents[text] = c
	}
	if c.values != nil {
		*own = sizesOf(c.values)
	}
	return c, nil
}

// pick draws one of the whole values.
func (c *content) pick(r *random) []byte { return c.values[r.below(uint64(len(c.values)))] }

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
func (c *content) fill(dst []byte, size int, r *random) []byte {
	if c.pool == nil {
		return fillUnique(dst, size, r)
	}
	for left := size; left > 0; left -= request.ChunkBytes {
		offset := uint64(0)
		if !c.fixed {
			offset = r.next() % request.PoolBytes
		}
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
