package slot

import "golang.org/x/sys/cpu"

// vectors reports whether the assembly functions can run on this processor.
var vectors = cpu.X86.HasAVX2

// crcsAVX2 computes the CRCs of groups of four texts. Each text is
// data[start+gap:end]. There must be windowBytes bytes of data before each
// end. The CRCs of texts longer than windowBytes are wrong, so crcsAVX2 returns
// the length of the longest text. If marks is not nil, it receives each text's
// LineMark.
//
//go:noescape
func crcsAVX2(data *byte, starts, ends *uint32, gap uint32, crcs *uint16, groups int, marks *uint16) (most uint32)

// endsAVX2 finds the separators in one or more blocks of blockBytes bytes, and
// returns how many it found.
//
//go:noescape
func endsAVX2(data *byte, from, blocks int, separator byte, ends *uint32) (found int)
