//go:build !amd64

package slot

const vectors = false

func crcsAVX2(*byte, *uint32, *uint32, uint32, *uint16, int, *uint16) uint32 {
	panic("slot: AVX2 is not available")
}

func endsAVX2(*byte, int, int, byte, *uint32) int { panic("slot: AVX2 is not available") }
