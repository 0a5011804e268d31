// Package hash holds hash functions that give the same results in every run and
// version, unlike hash/maphash. They are not safe against attackers who choose
// colliding inputs.
package hash

// FNVPrime is the multiplier of 64-bit FNV-1a.
const FNVPrime = 0x100000001b3

// FNV1a returns the FNV-1a hash of text. Short inputs have similar hashes.
func FNV1a[T string | []byte](text T) uint64 {
	h := uint64(0xcbf29ce484222325)
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * FNVPrime
	}
	return h
}

// Text returns the FNV-1a hash of text, mixed by Murmur to spread the hashes of
// short inputs over all 64 bits.
func Text(text []byte) uint64 { return Murmur(FNV1a(text)) }

// Murmur is the finalizer of MurmurHash3. Each bit of x changes about half of
// the result.
func Murmur(x uint64) uint64 {
	x = (x ^ x>>33) * 0xff51afd7ed558ccd
	x = (x ^ x>>33) * 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// SplitMix returns the number that SplitMix64 generates from state x (Steele, Lea
// and Flood, OOPSLA 2014). Similar states give unrelated results.
func SplitMix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
