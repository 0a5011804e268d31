package unfriendly

import (
	"bufio"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
)

// shape is a way of naming keys.
type shape struct {
	name string
	key  func(r *rand.Rand, dst []byte) []byte // appends a key
}

const (
	lower  = "abcdefghijklmnopqrstuvwxyz"
	base64 = lower + "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/"
)

var filters = [][]string{
	strings.Fields("color red blue green black white any"), strings.Fields("size xs s m l xl any"),
	strings.Fields("sort price name new rating"), strings.Fields("dir asc desc"), strings.Fields("lang en de fr es it"),
	strings.Fields("cur eur usd gbp"), strings.Fields("stock true false"), strings.Fields("sale true false"),
	strings.Fields("fit slim wide loose tall"), strings.Fields("cloth wool silk linen cotton denim"),
}

// unfriendlyShapes are hard to group.
var unfriendlyShapes = []shape{
	{"filters", func(r *rand.Rand, dst []byte) []byte {
		dst = append(dst, "search"...)
		for _, f := range filters {
			dst = append(append(append(append(dst, ':'), f[0]...), '='), f[1+r.IntN(len(f)-1)]...)
		}
		return dst
	}},
	{"binary", func(r *rand.Rand, dst []byte) []byte {
		dst = append(dst, "id:"...)
		for range 16 {
			dst = append(dst, byte(r.Uint32()))
		}
		return dst
	}},
	{"40-levels", func(r *rand.Rand, dst []byte) []byte { return levels(r, dst, 40, ":", lower, 3) }},
	{"40-forks", func(r *rand.Rand, dst []byte) []byte { return levels(r, dst, 40, ":", "xy", 1) }},
	{"any-depth", func(r *rand.Rand, dst []byte) []byte { return levels(r, dst, 1+r.IntN(30), "/", "ghij", 2) }},
	{"no-prefix", func(r *rand.Rand, dst []byte) []byte { return characters(r, dst, lower, 6+r.IntN(10)) }},
	{"slugs", func(r *rand.Rand, dst []byte) []byte {
		return append(levels(r, append(dst, "post:"...), 2+r.IntN(10), "-", lower[6:], 2), ":views"...)
	}},
	{"delimiters", func(r *rand.Rand, dst []byte) []byte { return characters(r, dst, ":/.|-_{}#=xy", 30) }},
	{"base64", func(r *rand.Rand, dst []byte) []byte { return characters(r, append(dst, "token:"...), base64, 88) }},
	{"many-kinds", func(r *rand.Rand, dst []byte) []byte {
		dst = levels(r, dst, 5, ":", lower[6:], 1)
		return strconv.AppendInt(append(dst, ':'), r.Int64N(1e6), 10)
	}},
}

func characters(r *rand.Rand, dst []byte, alphabet string, n int) []byte {
	for range n {
		dst = append(dst, alphabet[r.IntN(len(alphabet))])
	}
	return dst
}

// levels appends n random words of the given length, with a delimiter between them.
func levels(r *rand.Rand, dst []byte, n int, delimiter, alphabet string, length int) []byte {
	for i := range n {
		if i > 0 {
			dst = append(dst, delimiter...)
		}
		dst = characters(r, dst, alphabet, length)
	}
	return dst
}

// write writes n keys as a dump of Redis, in which any bytes may be a key.
func (s shape) write(w io.Writer, n int) error {
	const typeString, endOfFile, checksumBytes = 0, 0xff, 8
	out, r := bufio.NewWriterSize(w, 1<<16), rand.New(rand.NewPCG(1, 2))
	record := []byte("REDIS0009\xfe\x00")
	var key []byte
	for range n {
		key = s.key(r, key[:0])
		record = append(record, typeString, 0x40|byte(len(key)>>8), byte(len(key))) // a length of 14 bits
		value := lower[:r.IntN(len(lower))]
		record = append(append(append(record, key...), byte(len(value))), value...)
		if _, err := out.Write(record); err != nil {
			return err
		}
		record = record[:0]
	}
	if _, err := out.Write(append(append(record, endOfFile), make([]byte, checksumBytes)...)); err != nil {
		return err
	}
	return out.Flush()
}
