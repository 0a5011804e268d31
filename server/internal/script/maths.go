package script

import (
	"fmt"
	"math"
	"math/bits"

	lua "github.com/yuin/gopher-lua"
)

// These constants belong to the POSIX random number generator lrand48. If a script
// calls math.randomseed, the seeded sequence lasts only until that script ends.
// Otherwise, the script continues the sequence of the previous script in its
// Lua state.
const (
	firstRandomState = 0x1234abcd330e
	seedLowBits      = 0x330e
	randomStep       = 0x9e3779b97f4b // distance between the initial values of two Lua states
	randomFactor     = 0x5deece66d
	randomAdd        = 0xb
	randomMask       = 1<<48 - 1
)

var mathLibrary = library{
	name: "math",
	functions: map[string]function{
		"abs": unary(math.Abs), "acos": unary(math.Acos), "asin": unary(math.Asin), "atan": unary(math.Atan),
		"ceil": unary(math.Ceil), "cos": unary(math.Cos), "cosh": unary(math.Cosh), "exp": unary(math.Exp),
		"floor": unary(math.Floor), "log": unary(math.Log), "log10": unary(math.Log10), "sin": unary(math.Sin),
		"sinh": unary(math.Sinh), "sqrt": unary(math.Sqrt), "tan": unary(math.Tan), "tanh": unary(math.Tanh),
		"deg":   unary(func(x float64) float64 { return x / (math.Pi / 180) }),
		"rad":   unary(func(x float64) float64 { return x * (math.Pi / 180) }),
		"atan2": binaryOp(math.Atan2), "fmod": binaryOp(math.Mod), "mod": binaryOp(math.Mod), "pow": binaryOp(math.Pow),
		"frexp": mathFrexp, "ldexp": mathLdexp, "modf": mathModf, "max": mathMax, "min": mathMin,
		"random": mathRandom, "randomseed": mathRandomSeed,
	},
	constants: map[string]lua.LValue{"pi": lua.LNumber(math.Pi), "huge": lua.LNumber(math.Inf(1))},
}

func unary(compute func(float64) float64) function {
	return func(f frame) int { return f.pushNumber(compute(f.num(1))) }
}

func binaryOp(compute func(a, b float64) float64) function {
	return func(f frame) int { return f.pushNumber(compute(f.num(1), f.num(2))) }
}

func mathFrexp(f frame) int {
	fraction, exponent := math.Frexp(f.num(1))
	return f.pushAll(number(fraction), number(float64(exponent)))
}

func mathLdexp(f frame) int { return f.pushNumber(math.Ldexp(f.num(1), clampInt(f.num(2)))) }

func mathModf(f frame) int {
	n := f.num(1)
	whole, fraction := math.Modf(n)
	if math.IsInf(n, 0) {
		fraction = math.Copysign(0, n)
	}
	return f.pushAll(number(whole), number(fraction))
}

func mathMax(f frame) int { return f.best(func(a, b float64) bool { return a > b }) }
func mathMin(f frame) int { return f.best(func(a, b float64) bool { return a < b }) }

func (f frame) best(better func(a, b float64) bool) int {
	best := f.num(1)
	for i := 2; i <= f.L.GetTop(); i++ {
		if n := f.num(i); better(n, best) {
			best = n
		}
	}
	return f.pushNumber(best)
}

func mathRandom(f frame) int {
	f.randomState = (f.randomState*randomFactor + randomAdd) & randomMask
	r := float64((f.randomState>>17)%math.MaxInt32) / math.MaxInt32
	low, high := 1, 0
	switch f.L.GetTop() {
	case 0:
		return f.pushNumber(r)
	case 1:
		high = f.integer(1)
	case 2:
		low, high = f.integer(1), f.integer(2)
	default:
		f.fail("wrong number of arguments")
	}
	if low > high {
		f.badArgument(f.L.GetTop(), "interval is empty")
	}
	return f.pushNumber(math.Floor(r*float64(high-low+1)) + float64(low))
}

func mathRandomSeed(f frame) int {
	seed := uint32(truncate(f.num(1)))
	f.randomState, f.seeded = uint64(seed)<<16|seedLowBits, true
	return 0
}

var bitLibrary = library{name: "bit", functions: map[string]function{
	"tobit":   func(f frame) int { return f.pushBits(f.bits(1)) },
	"bnot":    func(f frame) int { return f.pushBits(^f.bits(1)) },
	"bswap":   func(f frame) int { return f.pushBits(bits.ReverseBytes32(f.bits(1))) },
	"band":    fold(func(a, b uint32) uint32 { return a & b }),
	"bor":     fold(func(a, b uint32) uint32 { return a | b }),
	"bxor":    fold(func(a, b uint32) uint32 { return a ^ b }),
	"lshift":  shift(func(x uint32, n int) uint32 { return x << n }),
	"rshift":  shift(func(x uint32, n int) uint32 { return x >> n }),
	"arshift": shift(func(x uint32, n int) uint32 { return uint32(int32(x) >> n) }),
	"rol":     shift(bits.RotateLeft32),
	"ror":     shift(func(x uint32, n int) uint32 { return bits.RotateLeft32(x, -n) }),
	"tohex":   bitToHex,
}}

// bits returns the argument at a position as 32 bits. It rounds the number to
// an integer, and drops the higher bits.
func (f frame) bits(at int) uint32 {
	const magic = 1<<52 + 1<<51 // after adding it, the low bits of the float hold the integer
	return uint32(math.Float64bits(f.num(at) + magic))
}

func (f frame) pushBits(x uint32) int { return f.pushNumber(float64(int32(x))) }

func fold(combine func(a, b uint32) uint32) function {
	return func(f frame) int {
		x := f.bits(1)
		for i := 2; i <= f.L.GetTop(); i++ {
			x = combine(x, f.bits(i))
		}
		return f.pushBits(x)
	}
}

func shift(move func(x uint32, n int) uint32) function {
	return func(f frame) int {
		x := f.bits(1)
		return f.pushBits(move(x, int(f.bits(2)&31)))
	}
}

func bitToHex(f frame) int {
	x, n := f.bits(1), int32(8)
	if f.L.Get(2) != lua.LNil {
		n = int32(f.bits(2))
	}
	format := "%08x"
	if n < 0 {
		n, format = -n, "%08X"
	}
	text := fmt.Appendf(nil, format, x)
	return f.pushBuilt(text[8-min(uint32(n), 8):])
}
