//go:build !amd64

package rdb

const folds = false

func foldCLMUL(uint64, *byte, int, *[2][2]uint64, *[16]byte) {
	panic("rdb: carry-less multiplication is not implemented on this architecture")
}
