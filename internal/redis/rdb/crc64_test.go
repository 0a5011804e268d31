package rdb

import (
	"math/rand/v2"
	"testing"
)

// bitwiseCRC64 computes the checksum bit by bit, as in its definition.
func bitwiseCRC64(crc uint64, p []byte) uint64 {
	for _, b := range p {
		crc ^= uint64(b)
		for range 8 {
			crc = crc>>1 ^ crc&1*polynomial
		}
	}
	return crc
}

func TestCRC64OfEveryLength(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	data := make([]byte, 600)
	for i := range data {
		data[i] = byte(random.Uint32())
	}
	for length := range len(data) - 8 {
		crc, p := random.Uint64(), data[length%8:][:length]
		want := bitwiseCRC64(crc, p)
		if got := CRC64(crc, p); got != want {
			t.Fatalf("CRC64 of %d bytes = %x, want %x", length, got, want)
		}
		if got := tableCRC64(crc, p); got != want {
			t.Fatalf("tableCRC64 of %d bytes = %x, want %x", length, got, want)
		}
	}
}

func BenchmarkCRC64(b *testing.B) {
	data := make([]byte, 64<<10)
	for _, by := range []struct {
		name string
		sum  func(uint64, []byte) uint64
	}{{"Folded", CRC64}, {"Tables", tableCRC64}} {
		b.Run(by.name, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				by.sum(1, data)
			}
		})
	}
}
