package rdb

import "golang.org/x/sys/cpu"

// folds reports whether foldCLMUL can run on this processor.
var folds = cpu.X86.HasPCLMULQDQ && cpu.X86.HasAVX

// foldCLMUL reduces one or more blocks of foldedBytes bytes to 16 bytes. The
// checksum of these 16 bytes, computed from 0, equals the checksum of the
// blocks, computed from crc.
//
//go:noescape
func foldCLMUL(crc uint64, data *byte, blocks int, by *[2][2]uint64, last *[16]byte)
