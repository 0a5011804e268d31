//go:build !amd64

package slot

const vectors = false

func crcsAVX2(*byte, *uint32, *uint32, uint32, *uint16, int, *uint16) uint32 {
	panic("slot: there is no AVX2")
}

func endsAVX2(*byte, int, int, byte, *uint32) int { panic("slot: there is no AVX2") }
